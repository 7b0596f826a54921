package bootstrap

import (
	"net/http"
	"strings"
	"testing"
	"time"
)

func TestInPlaceKeepsTheControlPlaneForTheOperators(t *testing.T) {
	for name, tt := range map[string]struct {
		network, serviceCA, tearDownAt time.Duration
		warns                          bool
	}{
		"the service CA is late":       {0, 2 * time.Minute, 2 * time.Minute, false},
		"the network operator is late": {3 * time.Minute, 0, 3 * time.Minute, false},
		"one never appears":            {0, never, 70*time.Second + 5*time.Minute, true},
	} {
		simulate(t, name, func(w *world) {
			var log strings.Builder
			w.InPlace, w.Replicas, w.RequiredPods, w.Log = true, 1, nil, &log
			createdAt := map[string]time.Duration{
				"/apis/apps/v1/namespaces/openshift-network-operator/deployments/network-operator":       tt.network,
				"/apis/apps/v1/namespaces/openshift-service-ca-operator/deployments/service-ca-operator": tt.serviceCA,
			}
			w.intercept = func(r *http.Request) (int, string) {
				at, known := createdAt[r.URL.Path]
				if known && time.Since(w.began) >= at {
					return http.StatusOK, "{}"
				}
				return 0, ""
			}
			w.must(w.run())
			w.wantAt("remove /pods/api", tt.tearDownAt)
			if strings.Contains(log.String(), "Warning: the installation may hang") != tt.warns {
				w.t.Errorf("got the log:\n%s", &log)
			}
		})
	}
}
