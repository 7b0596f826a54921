package catalog

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/rest"
)

// fakeDiscovery serves the resources, or fails.
type fakeDiscovery struct {
	served []string
	err    error
}

func (f fakeDiscovery) ServerResourcesForGroupVersion(string) (*metav1.APIResourceList, error) {
	if f.err != nil {
		return nil, f.err
	}
	list := &metav1.APIResourceList{}
	for _, name := range f.served {
		list.APIResources = append(list.APIResources, metav1.APIResource{Name: name})
	}
	return list, nil
}

func TestWaitServed(t *testing.T) {
	rows := map[string]struct {
		discovery fakeDiscovery
		says      string
	}{
		"all is there":  {fakeDiscovery{served: []string{"pipelines", "tasks", "pipelineruns", "taskruns", "taskruns/status", "customruns"}}, ""},
		"no Tekton":     {fakeDiscovery{err: apierrors.NewNotFound(schema.GroupResource{}, "")}, "Tekton Pipelines is not installed: install it; waiting"},
		"half of it":    {fakeDiscovery{served: []string{"pipelines", "tasks", "taskruns"}}, "no pipelineruns"},
		"no CustomRuns": {fakeDiscovery{served: []string{"pipelines", "tasks", "pipelineruns", "taskruns"}}, "API tekton.dev/v1beta1: it has no customruns"},
		"no API server": {fakeDiscovery{err: errors.New("connection refused")}, "cannot check"},
	}
	for name, row := range rows {
		t.Run(name, func(t *testing.T) {
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			said := ""
			err := WaitServed(ctx, row.discovery, func(text string) { said += text; cancel() })
			if (err == nil) != (row.says == "") || !strings.Contains(said, row.says) || (row.says == "" && said != "") {
				t.Errorf("error %v, said %q", err, said)
			}
		})
	}
}

func TestAMissingAPIIsNoMissingObject(t *testing.T) {
	const status = `{"kind":"Status","apiVersion":"v1","status":"Failure","reason":"NotFound","code":404,%s}`
	for name, tt := range map[string]struct {
		contentType, body string
		object            bool
	}{
		"an API before Kubernetes 1.38": {"text/plain", "404 page not found\n", false},
		"an API from Kubernetes 1.38":   {"application/json", fmt.Sprintf(status, `"message":"404 page not found"`), false},
		"a resource of a built-in API":  {"application/json", fmt.Sprintf(status, `"details":{}`), false},
		"an object":                     {"application/json", fmt.Sprintf(status, `"details":{"name":"a"}`), true},
	} {
		t.Run(name, func(t *testing.T) {
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				w.Header().Set("Content-Type", tt.contentType)
				w.WriteHeader(http.StatusNotFound)
				_, _ = io.WriteString(w, tt.body)
			}))
			defer server.Close()
			client := dynamic.NewForConfigOrDie(&rest.Config{Host: server.URL})
			runs := schema.GroupVersionResource{Group: "tekton.dev", Version: "v1", Resource: "pipelineruns"}
			_, err := client.Resource(runs).Namespace("ci").Get(t.Context(), "a", metav1.GetOptions{})
			err = fmt.Errorf("get the run: %w", err)
			if ObjectNotFound(err) != tt.object || NotServed(err) == tt.object {
				t.Errorf("%v: ObjectNotFound is %v, and NotServed is %v", err, ObjectNotFound(err), NotServed(err))
			}
		})
	}
}
