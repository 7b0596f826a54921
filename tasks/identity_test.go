package tasks

import (
	"testing"

	"opdev.io/guestcluster/internal/base/appsroutes"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
)

// The step takes a key that is not mounted to mean that appsRoutes is off.
func TestPublishKubeconfigMountsTheAppsHosts(t *testing.T) {
	missing := appsroutes.Hosts{Domain: "a", Console: "b", OAuth: "c"}.Data()
	for _, source := range load(t).tasks["publish-kubeconfig"].Spec.Volumes[0].Projected.Sources {
		for _, item := range source.Secret.Items {
			delete(missing, item.Path)
		}
	}
	for key := range missing {
		t.Errorf("key %s of the identity Secret is not mounted", key)
	}
}

// Without it, the API server's certificate would lack the address of a node port or a load balancer.
func TestProvisionHostMountsTheServingCertificate(t *testing.T) {
	for _, item := range load(t).tasks["provision-host"].Spec.Volumes[0].Secret.Items {
		if item.Key == guestcluster.ServingCertKey && item.Path == item.Key {
			return
		}
	}
	t.Errorf("key %s of the identity Secret is not mounted", guestcluster.ServingCertKey)
}
