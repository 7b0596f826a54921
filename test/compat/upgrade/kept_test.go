//go:build e2e

package upgrade

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/compat/stored"
	"opdev.io/guestcluster/test/rigtest"
)

// brokenAPIServer has kubeadm patches with which provisioning soon fails.
const brokenAPIServer = `kind: ClusterConfiguration
apiServer: {extraArgs: {no-such-flag: x}}
---
kind: InitConfiguration
timeouts: {kubernetesAPICall: 10s}`

// keptGuest keeps the node of a failed instance running, until the pool's keepFailed ends.
func keptGuest(c *cluster) {
	c.applyExample("pod/namespace.yaml", ": "+rigtest.PodExampleNamespace+"\n", ": "+c.pools.Name+"\n")
	pool, err := c.release.PodPool(c.pools.Name, 0)
	c.must(err)
	name, spec := pool.Pool.Name, &pool.Pool.Spec
	spec.WarmSpares, spec.MaxSize = 1, 1
	spec.Provisioning = &v1alpha1.Provisioning{KeepFailed: &v1alpha1.Duration{Duration: metav1.Duration{Duration: time.Hour}}}
	spec.Template.Pod.KubeadmPatches = brokenAPIServer
	c.must(pool.CreatePool(c.t.Context()))
	c.pools.Await("ClusterInstance/"+name+"-0", stored.KeptStatus, "True")
	c.pools.Patch("ClusterPool/"+name, "spec: {warmSpares: 0}") // The check of the upgrade raises maxSize.
	c.pools.Await("ClusterPool/"+name, "{.status.consecutiveFailures}", "1")
	c.awaitOthers()
	before := c.nodePods()
	c.record()

	c.upgrade()
	after := c.nodePods()
	if after != before || before == "" {
		c.t.Errorf("the upgrade changed the kept node pods from %q to %q", before, after)
	}
	c.pools.EndKeeping(name)
	c.pools.Await("ClusterInstance", names, "")
	left := c.nodePods()
	if left != "" {
		c.t.Errorf("the kept instance is gone, but not its node pods: %s", left)
	}
}
