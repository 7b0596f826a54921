package bootstrap

import (
	"net/http"
	"strings"
	"testing"
	"time"
)

func TestInPlaceKeepsTheControlPlaneForTheOperators(t *testing.T) {
	const crds = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/"
	for name, tt := range map[string]struct {
		network, serviceCA, networks, machineConfigs, tearDownAt time.Duration
		warns                                                    bool
	}{
		"the service CA is late":       {serviceCA: 2 * time.Minute, tearDownAt: 2 * time.Minute},
		"the network operator is late": {network: 3 * time.Minute, tearDownAt: 3 * time.Minute},
		"its own CRD is late":          {networks: 3 * time.Minute, tearDownAt: 3 * time.Minute},
		"MachineConfig's CRD is late":  {machineConfigs: 3 * time.Minute, tearDownAt: 3 * time.Minute},
		"one never appears":            {serviceCA: never, tearDownAt: 70*time.Second + 5*time.Minute, warns: true},
	} {
		simulate(t, name, func(w *world) {
			w.InPlace, w.Replicas, w.RequiredPods = true, 1, nil
			createdAt := map[string]time.Duration{
				"/apis/apps/v1/namespaces/openshift-network-operator/deployments/network-operator":       tt.network,
				"/apis/apps/v1/namespaces/openshift-service-ca-operator/deployments/service-ca-operator": tt.serviceCA,
				crds + "networks.operator.openshift.io":                                                  tt.networks,
				crds + "machineconfigs.machineconfiguration.openshift.io":                                tt.machineConfigs,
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
			if strings.Contains(w.log.String(), "Warning: the installation may hang") != tt.warns {
				w.t.Errorf("got the log:\n%s", &w.log)
			}
		})
	}
}
