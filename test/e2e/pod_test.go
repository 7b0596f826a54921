//go:build e2e

package e2e

import (
	"strings"
	"testing"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/rigtest"
)

// The example pipeline loads an image and runs it on two nodes with volumes. The release leaves nothing,
// although a container of the guest is frozen.
// It does not overlap with other tests: on two slow cores, its nodes would get too little CPU time to start.
func TestPodLease(t *testing.T) {
	const run = "test-an-image-1"
	ctx, pool, ns := t.Context(), podPool(t, "pod-lease", 1), ciNamespace(t)
	noError(t, pool.CreatePool(ctx))
	site := strings.NewReplacer("value: "+rigtest.PodExampleNamespace, "value: "+pool.Namespace, rigtest.ExampleApp, rigtest.RigApp)
	runPipeline(t, ns, run, site.Replace(example(t, "image-pipeline.yaml", ns)))
	cluster, err := pool.WaitBound(ctx, waitLease(t, ns, "a lease", func(*v1alpha1.ClusterLease) bool { return true }))
	noError(t, err)
	checkSCC(t, pool.Namespace, guestcluster.NodeLabel, "privileged")
	checkHostText(t, "the nodes and the step", podLogs(t, pool.Namespace), canaries(t, ns, cluster.Lease), "Multi-User System")
	nodes, err := pool.NodePods(ctx)
	noError(t, err)
	freeze(t, pool, &nodes[0], freezeSandbox)

	waitSucceeded(t, ns, run)
	_, err = rig.WorkloadNodes(ctx, ns, run)
	noError(t, err)
	waitDestroyed(t, *cluster.Lease.Status.InstanceRef)
}

// podPool enables a namespace for examples/pod, but does not create the pool.
func podPool(t *testing.T, namespace string, workers int32) *rigtest.PodPool {
	t.Helper()
	pool, err := rig.PodPool(namespace, workers)
	noError(t, err)
	pool.Pool.Spec.AllowedNamespaces = &v1alpha1.NamespaceSelector{MatchLabels: map[string]v1alpha1.LabelValue{ciLabel: "true"}}
	t.Cleanup(func() { noError(t, pool.Stop(t.Context())) })
	noError(t, pool.CreateNamespace(t.Context()))
	return pool
}
