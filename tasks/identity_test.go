package tasks

import (
	"os"
	"regexp"
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"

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

// The step reads the job, the serving certificate, and one key for each login of a mirror. Their number varies.
func TestProvisionHostMountsTheWholeIdentity(t *testing.T) {
	items := load(t).tasks["provision-host"].Spec.Volumes[0].Secret.Items
	if len(items) > 0 {
		t.Errorf("only these keys of the identity Secret are mounted: %v", items)
	}
}

// The step takes a key that is not mounted for a field that is not set.
func TestCreateHostedClusterMountsEveryKeyOfItsOwn(t *testing.T) {
	source, err := os.ReadFile("../internal/base/hostedcluster/hostedcluster.go")
	keys := regexp.MustCompile(`Key += "(.*)"`).FindAllStringSubmatch(string(source), -1)
	if len(keys) == 0 {
		t.Fatalf("found no key: %v", err)
	}
	items := load(t).tasks["create-hosted-cluster"].Spec.Volumes[0].Secret.Items
	for _, key := range keys {
		if !slices.Contains(items, corev1.KeyToPath{Key: key[1], Path: key[1]}) {
			t.Errorf("key %s of the identity Secret is not mounted", key[1])
		}
	}
}
