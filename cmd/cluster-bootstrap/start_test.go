package main

import (
	"fmt"
	"net/http"
	"path"
	"strings"
	"sync/atomic"
	"testing"
)

func TestLogNamesTheFailingChecks(t *testing.T) {
	n := newNode(t, nil)
	var probes atomic.Int32
	n.api.intercept = func(w http.ResponseWriter, r *http.Request) bool {
		switch {
		case r.URL.Path == "/readyz":
			probes.Add(1)
			http.Error(w, "[+]ping ok\n[-]poststarthook/rbac/bootstrap-roles failed: reason withheld", http.StatusInternalServerError)
		case path.Base(r.URL.Path) == "pods" && probes.Load() < 2:
			fmt.Fprint(w, "{}")
		default:
			return false
		}
		return true
	}
	const line = "The temporary API server is not ready: /readyz fails for poststarthook/rbac/bootstrap-roles\n"
	log := n.start(0, line, "--strict", "--required-pods=kube-system/etcd")
	if strings.Count(log, line) != 1 {
		t.Errorf("the line is repeated:\n%s", log)
	}
}

const clusterVersion = "apiVersion: config.openshift.io/v1\nkind: ClusterVersion\nmetadata: {name: version}\n"

// The test only loads the assets, because a whole run with three replicas would wait 30 seconds for the load balancers.
func TestThreeReplicasAreNoBootstrapInPlace(t *testing.T) {
	for replicas, want := range map[string]bool{"1": true, "3": false} {
		n := newNode(t, files{"manifests/version": clusterVersion, clusterConfig: installConfig("controlPlane: {replicas: " + replicas + "}")})
		o := &options{assetDir: n.assets, temporaryAPI: "localhost:6443"}
		must(t, o.loadAssets())
		if o.InPlace != want {
			t.Errorf("%s replicas: in place is %t", replicas, o.InPlace)
		}
	}
}

func TestOnlyBootstrapInPlaceWaitsForOperators(t *testing.T) {
	for name, tt := range map[string]struct {
		manifest, flags string
		waits           bool
	}{
		"the installer's command line": {clusterVersion, "--tear-down-early=false", true},
		"an early tear-down":           {clusterVersion, "--tear-down-early=true", false},
		"required pods":                {clusterVersion, "--tear-down-early=false --required-pods=kube-system/etcd", false},
		"not OpenShift":                {object("ConfigMap", "version"), "--tear-down-early=false", false},
	} {
		t.Run(name, func(t *testing.T) {
			n := newNode(t, files{"manifests/version": tt.manifest, endpointKubeconfig: kubeconfig(newAPI(t).URL)})
			var asked atomic.Bool
			n.api.intercept = func(_ http.ResponseWriter, r *http.Request) bool {
				if strings.HasSuffix(r.URL.Path, "/deployments/service-ca-operator") {
					asked.Store(true)
				}
				return false
			}
			n.start(0, "", strings.Fields(tt.flags)...)
			if asked.Load() != tt.waits {
				t.Errorf("it waits: %t, want %t", asked.Load(), tt.waits)
			}
		})
	}
}
