//go:build integration && linux

package memory

import (
	"fmt"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/hostclient"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
	"opdev.io/guestcluster/test/internal/process"
)

const (
	hugeQuantity  = "1e-999999999"
	plainManifest = "{apiVersion: v1, kind: Namespace, metadata: {name: a}}"
)

// crdsWithObjects returns many small CRDs, and an object of each.
func crdsWithObjects(count int) string {
	var crds, objects strings.Builder
	for n := range count {
		fmt.Fprintf(&crds, "---\n{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: k%d.a.b}, "+
			"spec: {names: {kind: K%[1]d}, versions: [{name: v1, served: true}]}}\n", n)
		fmt.Fprintf(&objects, "---\n{apiVersion: a.b/v1, kind: K%d, metadata: {name: a}}\n", n)
	}
	return crds.String() + objects.String()
}

// createHostPools creates host pools that share a manifest and kubeadm patches.
func (c *cluster) createHostPools(namespace string, count int, manifest, patches string) {
	c.t.Helper()
	configMap := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: "addons"}, Data: map[string]string{"addon.yaml": manifest}}
	_, err := c.Kube.CoreV1().ConfigMaps(namespace).Create(c.t.Context(), configMap, metav1.CreateOptions{})
	c.must(err)
	for n := range count {
		pool := &v1alpha1.ClusterPool{ObjectMeta: metav1.ObjectMeta{Name: fmt.Sprint("hosts-", n)}, Spec: broker.HostPool(1, 1)}
		pool.Spec.Template.Host.ManifestsRef = &v1alpha1.LocalReference{Name: configMap.Name}
		pool.Spec.Template.Host.KubeadmPatches = patches
		_, err = c.Guest.GuestclusterV1alpha1().ClusterPools(namespace).Create(c.t.Context(), pool, metav1.CreateOptions{})
		c.must(err)
	}
}

// newTeam returns a namespace with a paused inventory.
func (c *cluster) newTeam() string {
	c.t.Helper()
	namespace := c.Namespace(c.t, map[string]string{guestcluster.EnabledLabel: "true"})
	c.must(process.Allow(c.t.Context(), c.Server, namespace))
	c.addInventory(namespace)
	return namespace
}

func (c *cluster) addInventory(namespace string) {
	c.t.Helper()
	_, err := c.Kube.CoreV1().Secrets(namespace).Create(c.t.Context(), broker.NewCredentials(broker.CredentialsName), metav1.CreateOptions{})
	c.must(err)
	inventory := broker.NewInventory("192.0.2.1")
	inventory.Spec.Paused = true
	_, err = hostclient.NewAPI(c.Guest).Inventories(namespace).Create(c.t.Context(), inventory, metav1.CreateOptions{})
	c.must(err)
}

func (c *cluster) awaitVerdict(namespace string) (verdict string) {
	c.t.Helper()
	broker.Await(c.t, c.Guest.GuestclusterV1alpha1().ClusterPools(namespace), "hosts-0", func(pool *v1alpha1.ClusterPool, _ bool) string {
		allowed := meta.FindStatusCondition(pool.Status.Conditions, v1alpha1.ConditionProvisioningAllowed)
		if allowed == nil {
			return "it has no status"
		}
		verdict = allowed.Reason + ": " + allowed.Message
		return ""
	})
	return verdict
}

func TestMemoryWithANeighborsCostlyPools(t *testing.T) {
	const maxDelay = 15 * time.Second
	for name, tt := range map[string]struct {
		pools                      int
		manifest, patches, refusal string
	}{
		"a huge quantity in a manifest": {
			pools: 1, manifest: "{apiVersion: v1, kind: ResourceQuota, metadata: {name: a}, spec: {hard: {cpu: '" + hugeQuantity + "'}}}",
		},
		"4,000 CRDs with an object of each": {pools: 1, manifest: crdsWithObjects(4000)},
		"30 patches that expand": {
			pools: 30, manifest: plainManifest, refusal: "exceed 128 KiB",
			patches: "kind: ClusterConfiguration\napiServer: {certSANs: " + aliases(15_000, 69) + "}",
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t)
			costly, neighbor := c.newTeam(), c.newTeam()
			began := time.Now()
			c.createHostPools(costly, tt.pools, tt.manifest, tt.patches)
			time.Sleep(time.Second) // The controller must reach the costly pool first.
			c.createHostPools(neighbor, 1, plainManifest, "")
			c.awaitVerdict(neighbor)
			if took := time.Since(began); took > maxDelay {
				t.Errorf("the neighbor's pool got its status after %s", took)
			}
			verdict := c.awaitVerdict(costly)
			refused := strings.HasPrefix(verdict, string(v1alpha1.ReasonInvalidHostTemplate))
			if refused != (tt.refusal != "") || !strings.Contains(verdict, tt.refusal) {
				t.Errorf("the costly pool has %s", verdict)
			}
			c.checkPeak(began)
		})
	}
}
