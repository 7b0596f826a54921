//go:build e2e

package upgrade

import (
	"fmt"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// clusterWithOwnEndpoint needs no SSHCluster, whose Route would lead nowhere until the machine has resumed.
const clusterWithOwnEndpoint = `{apiVersion: cluster.x-k8s.io/v1beta2, kind: Cluster, metadata: {name: workload},
  spec: {controlPlaneEndpoint: {host: %s, port: 6443}}, status: {initialization: {infrastructureProvisioned: true}}}`

// resumedMachine keeps a restored SSHMachine that has resumed its restored Host. The claim has the UID of the
// original SSHMachine, so only status.consumerUID lets the deletion of the copy reset the host.
func resumedMachine(c *cluster) {
	const machine = "SSHMachine/workload"
	pool := c.startHosts(96)
	host, hostObject := pool.Machines[0], c.hostOf(pool, 0)
	c.installOwnerCRDs()
	c.apply(c.pools.Name, fmt.Sprintf(clusterWithOwnEndpoint, host.IPv4()))
	requireOwnerFiles := c.setUpAsOwner(host)
	kubeconfig := c.startControlPlane(host, host.IPv4()+":6443")
	original := c.pools.Get(machine, uid)
	c.withoutController(func() {
		c.pools.Patch(hostObject, "metadata: {ownerReferences: null}") // The documented backup has none.
		c.pools.Recreate(hostObject)
		c.pools.Recreate(machine)
	})
	c.pools.Await(machine, "{.status.consumerUID}", original)
	c.pools.Await(hostObject, phase, string(v1alpha1.HostInUse))
	c.pools.Await("PipelineRun", names, "") // The garbage collector deletes the original's run.
	c.awaitOthers()
	before := c.sh(host, hostState)
	c.record()

	c.upgrade()
	c.requireUntouched(host, before)
	c.withKubeconfig(kubeconfig, "get", "nodes")
	c.pools.RollOut(func() { c.awaitClean(pool) })
	requireOwnerFiles()
}

// withoutController stops the controller, calls a function and starts the controller again.
func (c *cluster) withoutController(call func()) {
	const namespace, deployment = "--namespace=" + guestcluster.SystemNamespace, "deployment/guestcluster-controller"
	c.kubectl("scale", namespace, deployment, "--replicas=0")
	defer c.kubectl("scale", namespace, deployment, "--replicas=1")
	c.kubectl("wait", namespace, "pods", "--selector=app.kubernetes.io/name=guestcluster-controller",
		"--for=delete", "--timeout=5m")
	call()
}
