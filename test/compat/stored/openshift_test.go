//go:build integration

package stored

import (
	"bytes"
	"encoding/base64"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/runs"
	"opdev.io/guestcluster/test/internal/broker"
)

// leaseSpareAndCloneBundle requires that the spare's replacement is cloned from the old golden volume.
func leaseSpareAndCloneBundle(pools, ci Namespace, _ *broker.Guests) {
	leaseSpare(pools, ci, "crc-pool")
	kubeconfig, err := base64.StdEncoding.DecodeString(ci.Get("Secret/after-access", "{.data.kubeconfig}"))
	ci.must(err)
	if !bytes.Contains(kubeconfig, []byte("namespace: default")) { // the spare's has none, so a CI pod would use its own
		ci.T.Errorf("the lease's kubeconfig names no namespace:\n%s", kubeconfig)
	}
	bundles := pools
	bundles.Name = guestcluster.BundleNamespace
	pools.Await("PipelineRun/"+pools.RunOf("ClusterInstance/crc-pool-1"), `{.spec.params[?(@.name=="`+runs.ParamSourceVolume+`")].value}`,
		bundles.Get("PersistentVolumeClaim", names))

	release(ci, "after")
	for _, kind := range []string{"VirtualMachine", "DataVolume", "PersistentVolumeClaim"} {
		pools.Await(kind, names, "")
	}
	bundles.Await(bundleKind, "{.items[*].status.phase}", string(v1alpha1.BundleReady))
}

// keepNodeLeasesInBaseline requires that the spare is still expected to renew its Node's Lease.
func keepNodeLeasesInBaseline(pools, ci Namespace, _ *broker.Guests) {
	if pools.Get("ClusterInstance/crc-pool-0", "{.status.healthyAtReady.nodeleases}") != "1" {
		pools.T.Error("the spare no longer requires its Node to renew its Lease")
	}
	leaseSpare(pools, ci, "crc-pool")
}

// finishHostedCluster ends the release's provisioning run, for which a CI run's lease waits.
func finishHostedCluster(pools, ci Namespace, guests *broker.Guests) {
	instance, lease := pools.Get("ClusterInstance/hcp-pool-0", "{.metadata.uid}"), ci.Get("ClusterLease", names)
	pools.Patch("Pod/"+pools.Get("Pod", names), "status: {phase: Succeeded}", "status")
	pools.Patch("HostedCluster/"+pools.Get("HostedCluster", names), "status: {conditions: null}", "status") // they say that it is unavailable
	broker.StartHyperShift(pools.T, shared, guests, pools.Name)
	broker.StartProvisioner(pools.T, shared, guests, pools.Name, nil)
	ci.Await("ClusterLease/"+lease, phase+" {.status.instanceRef.uid}", string(v1alpha1.LeaseBound)+" "+instance)
	release(ci, lease)
	awaitNoHostedCluster(pools)
}

func releaseHostedCluster(pools, ci Namespace, guests *broker.Guests) {
	broker.StartHyperShift(pools.T, shared, guests, pools.Name)
	release(ci, "job")
	awaitNoHostedCluster(pools)
}

func awaitNoHostedCluster(pools Namespace) {
	for _, kind := range []string{"ClusterInstance", "HostedCluster", "NodePool"} {
		pools.Await(kind, names, "")
	}
}
