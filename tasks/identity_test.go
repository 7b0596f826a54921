package tasks

import (
	"testing"

	"opdev.io/guestcluster/internal/base/appsroutes"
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
