package bootstrap

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
)

func TestRequiredPodsAcceptAnyReadyMatch(t *testing.T) {
	pods := []string{
		`{"metadata":{"namespace":"ns","name":"api-a"},"status":{"phase":"Running"}}`,
		`{"metadata":{"namespace":"ns","name":"api-b"},` + readyStatus + `}`,
		`{"metadata":{"namespace":"ns","name":"api-c","deletionTimestamp":"2000-01-01T00:00:00Z"},` + readyStatus + `}`,
	}
	for clauses, want := range map[string]string{
		"ns/api": "<nil>", "ns/": "<nil>", "d:other/x|ns/api-": "<nil>", "d:ns/x, d:ns/api": "<nil>",
		"ns/api-a": "api-a is Running", "ns/api-c": "is not ready", "ns/api,other/api": "other/api does not exist",
	} {
		simulate(t, clauses, func(w *world) {
			required, err := ParseRequiredPods(strings.Split(clauses, ","))
			w.must(err)
			w.intercept = func(*http.Request) (int, string) { return http.StatusOK, `{"items":[` + strings.Join(pods, ",") + `]}` }
			for range pods {
				pods = append(pods[1:], pods[0])
				if err := podsReady(required, "")(w.t.Context(), w.Temporary); !strings.Contains(fmt.Sprint(err), want) {
					w.t.Errorf("got %v, want %s", err, want)
				}
			}
		})
	}
}

func TestMalformedSelectors(t *testing.T) {
	for _, clause := range []string{"", "api", "/api", "a/b/c", "a/b|c/d", "d:", ":a/b", "d:a/b|", "d:a/b:c/d", "a/B", "a/b*"} {
		if _, err := ParseRequiredPods([]string{clause}); err == nil {
			t.Errorf("clause %q is accepted", clause)
		}
	}
	for _, event := range []string{"a", "a/", "/b", "a/b/c", "a/..", "a/b\r"} {
		if _, err := ParseEvent(event); err == nil {
			t.Errorf("event %q is accepted", event)
		}
	}
}

func FuzzSelectors(f *testing.F) {
	f.Add("ns/name")
	f.Add("d:a/b|c/d")
	f.Fuzz(func(t *testing.T, text string) {
		if event, err := ParseEvent(text); err == nil && text != "" && event.String() != text {
			t.Errorf("%q became event %s", text, event)
		}
		required, _ := ParseRequiredPods([]string{text})
		if loose, _ := ParseLoosePods([]string{text}); required != nil && fmt.Sprint(loose) != fmt.Sprint(required) {
			t.Errorf("%q is %v, but %v if read loosely", text, required, loose)
		}
		for _, r := range required {
			for _, prefix := range r.prefixes {
				if strings.Index(prefix, "/") < 1 || !strings.Contains(text, prefix) {
					t.Errorf("%q selects %s", text, prefix)
				}
			}
		}
	})
}

func TestPodsAvailableCountsReadyPermanentNodes(t *testing.T) {
	for schedulerNode, want := range map[string]bool{"b": true, "a": false, "temporary": false, "down": false} {
		simulate(t, schedulerNode, func(w *world) {
			lists := map[bool][]string{true: {`{"metadata":{"name":"down"}}`}}
			for _, node := range []string{"a", "b", "temporary"} {
				lists[true] = append(lists[true], fmt.Sprintf(`{"metadata":{"name":%q},%s}`, node, readyStatus))
			}
			for component, second := range map[string]string{"etcd": "b", "kube-apiserver": "b", "kube-controller-manager": "b", "kube-scheduler": schedulerNode} {
				for _, node := range []string{"a", second} {
					lists[false] = append(lists[false], fmt.Sprintf(`{"metadata":{"labels":{"component":%q}},"spec":{"nodeName":%q},%s}`, component, node, readyStatus))
				}
			}
			w.intercept = func(r *http.Request) (int, string) {
				return http.StatusOK, `{"items":[` + strings.Join(lists[r.URL.Path == "/api/v1/nodes"], ",") + `]}`
			}
			if err := PodsAvailable("temporary")(w.t.Context(), w.Temporary); (err == nil) != want {
				w.t.Errorf("got %v", err)
			}
		})
	}
}
