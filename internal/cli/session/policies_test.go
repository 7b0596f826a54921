package session

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"path"
	"strings"
	"testing"
	"testing/synctest"

	"opdev.io/guestcluster/internal/base/podrecord"
	"opdev.io/guestcluster/internal/cli/cmdutil"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestPoliciesThatNothingEnforcesGetAWarning(t *testing.T) {
	const policy = `{"metadata":{"namespace":"app","name":"deny"}}`
	for name, tt := range map[string]struct {
		watched, listed, record, daemonSet string
		warns                              bool
	}{
		"no policy":                 {},
		"a policy at the end":       {listed: policy, daemonSet: "kube-proxy", warns: true},
		"a policy that was deleted": {watched: policy, record: "Ignore", warns: true},
		"a pool that enforces":      {listed: policy, record: "Enforce"},
		"the job's own enforcer":    {listed: policy, daemonSet: "calico-node"},
	} {
		check := func(t *testing.T) {
			watched := make(chan struct{})
			guest := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				w.Header().Set("Content-Type", "application/json")
				switch resource := path.Base(r.URL.Path); {
				case r.URL.Query().Has("watch"):
					defer close(watched)
					w.Header().Set("Connection", "close") // Otherwise the client drains the body until a timer fires.
					if tt.watched != "" {
						fmt.Fprintf(w, `{"type":"ADDED","object":%s}`, tt.watched)
						_ = http.NewResponseController(w).Flush()
						<-r.Context().Done()
					}
				case resource == "networkpolicies":
					fmt.Fprintf(w, `{"items":[%s]}`, tt.listed)
				case resource == "daemonsets":
					fmt.Fprintf(w, `{"items":[{"metadata":{"name":%q}}]}`, tt.daemonSet)
				case resource == podrecord.Name && tt.record != "":
					fmt.Fprintf(w, `{"data":{%q:%q}}`, podrecord.Key, `{"template":{"networkPolicies":"`+tt.record+`"}}`)
				default:
					http.NotFound(w, r)
				}
			}))
			defer guest.Close()
			kubeconfig := fmt.Appendf(nil, "{current-context: a, contexts: [{name: a, context: {cluster: a}}], clusters: [{name: a, cluster: {server: %q}}]}", guest.URL)
			var stderr strings.Builder
			s := &Session{Progress: cmdutil.NewProgress(&stderr)}
			finish := s.WatchPolicies(t.Context(), &v1alpha1.ClusterLease{Status: v1alpha1.ClusterLeaseStatus{Topology: "pod"}}, append([]byte("---\n"), kubeconfig...))
			<-watched
			finish()
			if strings.Contains(stderr.String(), "NetworkPolicy app/deny had no effect") != tt.warns {
				t.Errorf("got %q", &stderr)
			}
		}
		// A bubble's clock stands still while the server listens, so a slow machine cannot reach the check's timeout.
		t.Run(name, func(t *testing.T) { synctest.Test(t, check) })
	}
}
