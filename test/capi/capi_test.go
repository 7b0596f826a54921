//go:build e2e

package capi

import (
	"testing"

	"opdev.io/guestcluster/test/internal/capi"
	"opdev.io/guestcluster/test/rigtest"
)

// TestClusterAPI runs its cases in order, on one cluster and three hosts. Between
// creation and the deletion of the control plane, each starts and ends with two Ready machines and one free host.
func TestClusterAPI(t *testing.T) {
	rig, err := rigtest.Connect()
	noError(t, err)
	pool, err := rig.HostPool("capi-test", 87, 88, 89)
	noError(t, err)
	cluster := &capi.Cluster{Rig: rig, Pool: pool}
	t.Cleanup(func() { noError(t, capi.Uninstall(t.Context(), rig)) })
	t.Cleanup(func() { noError(t, cluster.Stop(t.Context())) })
	runInOrder(t, cluster, []testCase{
		{"create a cluster with Cluster API installed after the controller started", world.create},
		{"a second control plane that fails without a Node costs no quorum", world.failWithoutANode},
		{"a second control plane that fails with a Node costs no quorum", world.failWithANode},
		{"scale and share the inventory with a pool", world.shareInventory},
		{"deletion during bootstrap resets the host", world.deleteDuringBootstrap},
		{"the shipped health check lets two workers outlast a power cut", world.outlastOutage},
		{"a MachineHealthCheck replaces a worker after a power cut", world.cutPower},
		{"an only control plane moves by a rollout with its data", world.replaceControlPlane},
		{"a control plane that joined with a moved etcd leaves no Secret", world.replaceMovedEtcd},
		{"clusterctl move is blocked", world.blockedMove},
		{"a cluster behind a Route is not saved", world.refuseToSave},
		{"an only control plane outlives its Machine", world.deleteOnlyControlPlane},
		{"delete the cluster", world.deleteCluster},
		{"a cluster behind a node port outlives its Service", world.nodePort},
		{"a ClusterClass with unsupported bootstrap data takes no host", world.clusterClass},
		{"a restored cluster keeps its hosts and its pods", world.restore},
		{"clusterctl generate provider keeps the components", world.generateProvider},
	})
}

type testCase struct {
	name string
	run  func(world)
}

func runInOrder(t *testing.T, cluster *capi.Cluster, cases []testCase) {
	for _, c := range cases {
		if !t.Run(c.name, func(t *testing.T) {
			cluster.Log = func(line string) { t.Log(line) }
			c.run(world{t, cluster})
		}) {
			t.FailNow()
		}
	}
}
