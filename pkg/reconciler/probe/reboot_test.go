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
type rebootedGuest struct{ resource, name, body string }

func (g rebootedGuest) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	switch resource := path.Base(r.URL.Path); {
	case resource == g.resource && g.body == "":
		w.WriteHeader(http.StatusInternalServerError)
	case resource == g.resource:
		fmt.Fprintf(w, `{"items": [{"metadata": {"name": %q}, %s}]}`, g.name, g.body)
	case resource == "leases": // renewed every 10 s, by a clock that is an hour behind
		fmt.Fprintf(w, `{"items": [{"spec": {"renewTime": %q}}]}`, time.Now().Add(-time.Hour).Truncate(10*time.Second).Format(time.RFC3339))
	default:
		fmt.Fprint(w, `{"items": [{"status": {"conditions": [{"type": "Available", "status": "True"},
			{"type": "Ready", "status": "True"}]}}]}`)
	}
	return w.Result(), nil
}

func TestRecoveryAfterAReboot(t *testing.T) {
	const degraded = `"status": {"conditions": [{"type": "Available", "status": "True"}, {"type": "Degraded", "status": "True"}]}`
	const unavailable = `"status": {"conditions": [{"type": "Available", "status": "False"}]}`
	const stale = `"spec": {"renewTime": "2000-01-01T00:00:00.000000Z"}`
	for api, want := range map[rebootedGuest]string{
		{}:                               "<nil>",
		{"readyz", "", ""}:               "GET /readyz: status 500",
		{"leases", "crc", stale}:         "does not renew its node Lease",
		{"nodes", "crc", `"status": {}`}: "Node crc is not Ready",
		{"apiservices", "v1.route.openshift.io", unavailable}: "APIService v1.route.openshift.io is not Available",
		{"clusteroperators", "network", `"status": {}`}:       "ClusterOperator network is not Available",
		{"clusteroperators", "network", degraded}:             "<nil>",
		{"clusteroperators", "console", unavailable}:          "<nil>",
	} {
		synctest.Test(t, func(t *testing.T) {
			g := guest{client: &http.Client{Transport: api}, endpoint: exampleEndpoint, clock: clock.RealClock{}}
			if err := g.recovered(t.Context()); !strings.Contains(fmt.Sprint(err), want) {
				t.Errorf("got %v, want %s", err, want)
			}
		})
	}
}
