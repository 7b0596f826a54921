package describe

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"path"
	"regexp"
	"testing"

	coreclient "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"
)

// During the backoff, status.deprovision.run names an attempt that does not exist yet.
func TestDeprovisionBackoffShowsTheFailedStep(t *testing.T) {
	const failed = `"conditions":[{"type":"Succeeded","status":"False","reason":"Failed"}]`
	responses := map[string]string{
		"p-0": `{"metadata":{"namespace":"clusters","name":"p-0"},"status":{"phase":"Terminating","deprovision":{
			"run":{"name":"undo-1","attempt":1},"lastFailure":{"reason":"RunFailed","run":"undo-0"}}}}`,
		"undo-0": `{"metadata":{"namespace":"clusters","name":"undo-0","uid":"r0"},"status":{` + failed + `}}`,
		"taskruns": `{"items":[{"metadata":{"namespace":"clusters","name":"delete","ownerReferences":[{"uid":"r0","controller":true}]},
			"status":{` + failed + `,"podName":"pod","steps":[{"name":"cloud","terminated":{"exitCode":3}}]}}]}`,
		"log": "the credentials have expired",
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if body, ok := responses[path.Base(r.URL.Path)]; ok {
			fmt.Fprint(w, body)
		} else {
			http.NotFound(w, r)
		}
	}))
	defer server.Close()
	d := Describer{Core: coreclient.NewForConfigOrDie(&rest.Config{Host: server.URL, QPS: -1}), Tail: 10}
	tree, err := d.Describe(t.Context(), "clusters", "instance/p-0")
	if err != nil {
		t.Fatal(err)
	}
	want := regexp.MustCompile(`(?s)PipelineRun undo-0: Failed.*Step cloud: Error, exit code 3.*> the credentials have expired\n$`)
	if text := tree.Text(ASCII); !want.MatchString(text) {
		t.Errorf("want %s:\n%s", want, text)
	}
}
