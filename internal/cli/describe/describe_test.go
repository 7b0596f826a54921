package describe

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"path"
	"regexp"
	"strings"
	"testing"
	"time"

	coreclient "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"
	"k8s.io/utils/clock"
)

// describeFrom describes a target on a server that has these responses, by the last element of their path.
func describeFrom(t *testing.T, responses map[string]string, target string, tail int64) *Node {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if body, ok := responses[path.Base(r.URL.Path)]; ok {
			fmt.Fprint(w, body)
		} else {
			http.NotFound(w, r)
		}
	}))
	defer server.Close()
	d := Describer{Core: coreclient.NewForConfigOrDie(&rest.Config{Host: server.URL, QPS: -1}), Clock: clock.RealClock{}, Tail: tail}
	tree, err := d.Describe(t.Context(), "clusters", target)
	if err != nil {
		t.Fatal(err)
	}
	return tree
}

func TestKeptLogIsShownOnce(t *testing.T) {
	const (
		failure = `{"reason":"RunFailed","instanceUID":"i0","run":"up-0","task":"boot","step":"cloud","logTail":"one\n\u001b[2Jtwo\nkubectl failed"}`
		failed  = `"conditions":[{"type":"Succeeded","status":"False","reason":"Failed"}]`
		kept    = `Step cloud: Failed\n.*Log kept from: PipelineRun up-0, task boot\n.*> two\n.*> kubectl failed\n`
	)
	instance := func(uid, status string) string {
		return `{"items":[{"metadata":{"namespace":"clusters","name":"p-0","uid":"` + uid + `"},"spec":{"poolRef":{"uid":"p"}},"status":{` + status + `}}]}`
	}
	failedInstance := instance("i0", `"run":{"name":"up-0"},"failure":`+failure)
	run := `{"metadata":{"namespace":"clusters","name":"up-0","uid":"r0"},"status":{` + failed + `}}`
	tasks := `{"items":[{"metadata":{"namespace":"clusters","name":"boot","ownerReferences":[{"uid":"r0","controller":true}]},
		"status":{` + failed + `,"podName":"pod","steps":[{"name":"cloud","terminated":{"exitCode":3}}]}}]}`
	for name, tt := range map[string]struct {
		responses map[string]string
		tail      int64
		want      string
		lines     int
	}{
		"the instance was replaced":   {map[string]string{"clusterinstances": instance("i1", "")}, 2, kept, 2},
		"its run was deleted":         {map[string]string{"clusterinstances": failedInstance}, 2, kept, 2},
		"its pod's log is unreadable": {map[string]string{"clusterinstances": failedInstance, "up-0": run, "taskruns": tasks}, 2, kept, 2},
		"its pod has the log":         {map[string]string{"clusterinstances": failedInstance, "up-0": run, "taskruns": tasks, "log": "live"}, 2, "> live\n", 1},
		"a deprovisioning failed too": {map[string]string{"clusterinstances": instance("i0", `"failure":`+failure+`,"deprovision":{"lastFailure":`+failure+`}`)}, 2, kept, 4},
		"no lines are wanted":         {map[string]string{"clusterinstances": failedInstance}, 0, "Last failure", 0},
	} {
		tt.responses["p"] = `{"metadata":{"namespace":"clusters","name":"p","uid":"p"},"status":{"consecutiveFailures":1,"lastFailure":` + failure + `}}`
		tree := describeFrom(t, tt.responses, "pool/p", tt.tail)
		tree.EditMessages(strings.NewReplacer("kubectl", "kubectl --context=management").Replace)
		if text := tree.Text(ASCII); !regexp.MustCompile(tt.want).MatchString(text) || strings.Count(text, " > ") != tt.lines {
			t.Errorf("%s: want %d lines of log and %s:\n%s", name, tt.lines, tt.want, text)
		}
	}
}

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
	tree := describeFrom(t, responses, "instance/p-0", 10)
	want := regexp.MustCompile(`(?s)PipelineRun undo-0: Failed.*Step cloud: Error, exit code 3.*> the credentials have expired\n$`)
	if text := tree.Text(ASCII); !want.MatchString(text) {
		t.Errorf("want %s:\n%s", want, text)
	}
}

func TestFailureOfAnOpenBreakerIsShownOnce(t *testing.T) {
	pool := `{"metadata":{"namespace":"clusters","name":"p"},"status":{"consecutiveFailures":3,"lastFailure":{"reason":"RunFailed","message":"no\nroom"},
		"conditions":[{"type":"ProvisioningHealthy","status":"False","reason":"BreakerOpen","message":"3 instances in a row failed; last: RunFailed: no\nroom"}]}}`
	if text := describeFrom(t, map[string]string{"p": pool}, "pool/p", 0).Text(ASCII); strings.Count(text, "RunFailed") != 1 {
		t.Errorf("want the failure once in:\n%s", text)
	}
}

func TestAKeptGuestIsShownWithAWayIn(t *testing.T) {
	for kind, want := range map[string]string{
		"pod":  `kubectl exec -it -n clusters gc-p-0-\w+-node-0 -- bash`,
		"crc":  `kubectl port-forward -n clusters .*=i0 --field-selector=status.phase=Running -o name\) 2222:22`,
		"hcp":  `kubectl get secret -n clusters gc-p-0-\w+-admin-kubeconfig`,
		"host": `use ssh`,
	} {
		text := describeFrom(t, map[string]string{
			"p": `{"spec":{"provisioning":{"keepFailed":"2h"}}}`,
			"p-0": `{"metadata":{"namespace":"clusters","name":"p-0","uid":"i0"},
				"spec":{"type":"` + kind + `","poolRef":{"name":"p"},"template":{"pod":{}}},
				"status":{"failure":{"time":"2030-01-01T10:00:00Z"},"conditions":[{"type":"Kept","status":"True"}]}}`,
		}, "instance/p-0", 0).Text(ASCII)
		if !regexp.MustCompile(`(?s)Kept until: 2030-01-01T12:00:00Z.*` + want).MatchString(text) {
			t.Errorf("want %s in:\n%s", want, text)
		}
	}
}

func TestAPoolShowsThatItIsOpen(t *testing.T) {
	for selector, open := range map[string]bool{"null": false, `{"matchLabels":{"team":"a"}}`: false, "{}": true} {
		pool := `{"metadata":{"name":"p"},"spec":{"allowedNamespaces":` + selector + `}}`
		text := describeFrom(t, map[string]string{"p": pool}, "pool/p", 0).Text(ASCII)
		if strings.Contains(text, "every namespace") != open {
			t.Errorf("with the selector %s, got:\n%s", selector, text)
		}
	}
}

func TestAnOldQueuePositionShowsItsAge(t *testing.T) {
	for age, old := range map[time.Duration]bool{0: false, 12 * time.Minute: true} {
		recorded := time.Now().Add(-age).Format(time.RFC3339)
		lease := `{"metadata":{"name":"l"},"spec":{"poolRef":{"name":"p"}},
			"status":{"queuePosition":60,"queuePositionTime":"` + recorded + `"}}`
		text := describeFrom(t, map[string]string{"l": lease}, "lease/l", 0).Text(ASCII)
		if strings.Contains(text, "Position recorded: 12m ago") != old || strings.Contains(text, "ago") != old {
			t.Errorf("for a position of the age %s, got:\n%s", age, text)
		}
	}
}
