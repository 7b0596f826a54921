package probe

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"path"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"k8s.io/utils/clock"
)

// rebootedGuest is healthy but for one resource. Without a body, that one answers 500.
type rebootedGuest struct{ resource, body string }

func (g rebootedGuest) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	switch resource := path.Base(r.URL.Path); {
	case resource == g.resource && g.body == "":
		w.WriteHeader(http.StatusInternalServerError)
	case resource == g.resource:
		fmt.Fprintf(w, `{"items": [{"metadata": {"name": "x"}, %s}]}`, g.body)
	case resource == "leases": // renewed every 10 s, by a clock that is an hour behind
		fmt.Fprintf(w, `{"items": [{"spec": {"renewTime": %q}}]}`, time.Now().Add(-time.Hour).Truncate(10*time.Second).Format(time.RFC3339))
	default:
		fmt.Fprint(w, `{"items": [{"status": {"conditions": [{"type": "Available", "status": "True"}]}}]}`)
	}
	return w.Result(), nil
}

func TestRecoveryAfterAReboot(t *testing.T) {
	for want, api := range map[string]rebootedGuest{
		"<nil>":                              {},
		"GET /readyz: status 500":            {"readyz", ""},
		"does not renew its node Lease":      {"leases", `"spec": {"renewTime": "2000-01-01T00:00:00.000000Z"}`},
		"APIService x is not Available":      {"apiservices", `"status": {"conditions": [{"type": "Available", "status": "False"}]}`},
		"ClusterOperator x is not Available": {"clusteroperators", `"status": {}`},
		"ClusterOperator x is Degraded":      {"clusteroperators", `"status": {"conditions": [{"type": "Available", "status": "True"}, {"type": "Degraded", "status": "True"}]}`},
	} {
		synctest.Test(t, func(t *testing.T) {
			g := guest{client: &http.Client{Transport: api}, endpoint: exampleEndpoint, clock: clock.RealClock{}}
			if err := g.recovered(t.Context()); !strings.Contains(fmt.Sprint(err), want) {
				t.Errorf("got %v, want %s", err, want)
			}
		})
	}
}
