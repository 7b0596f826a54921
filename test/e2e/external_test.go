//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/rigtest"
)

const cloudPool = "cloud-pool"

// applyCloud applies examples/external-cluster for a new CI namespace, with more lines in the pool.
func applyCloud(t *testing.T, more string) string {
	t.Helper()
	ns := ciNamespace(t)
	t.Cleanup(func() { removePool(t, poolNamespace, cloudPool) })
	noError(t, rig.Apply(t.Context(), "", "examples/external-cluster/"))
	pool := strings.Replace(example(t, "external-cluster/pool.yaml", ns), "[ci]", "["+ns+"]", 1)
	noError(t, rig.ApplyText(t.Context(), "", pool+more))
	return ns
}

func checkCloudClusters(t *testing.T, want int) {
	t.Helper()
	selector := metav1.ListOptions{LabelSelector: "example.com/cloud-id"}
	pods, err := rig.Kube.CoreV1().Pods(poolNamespace).List(t.Context(), selector)
	noError(t, err)
	services, err := rig.Kube.CoreV1().Services(poolNamespace).List(t.Context(), selector)
	noError(t, err)
	if len(pods.Items) != want || len(services.Items) != want {
		t.Errorf("the cloud has %d pods and %d Services, want %d", len(pods.Items), len(services.Items), want)
	}
	for _, pod := range pods.Items {
		if len(pod.OwnerReferences) > 0 {
			t.Errorf("garbage collection could delete pod %s", pod.Name)
		}
	}
}

func TestExternalClusterIsLeasedAndDeprovisioned(t *testing.T) {
	ns := applyCloud(t, "")
	run := runPipeline(t, ns, "test-on-a-cluster-1", strings.ReplaceAll(example(t, "ci-pipeline.yaml", ns), poolName, cloudPool))
	lease := waitLease(t, ns, "a bound lease", func(l *v1alpha1.ClusterLease) bool { return l.Status.Phase == v1alpha1.LeaseBound })
	if !strings.HasSuffix(lease.Status.APIEndpoint, ".clusters.svc:6443") {
		t.Errorf("endpoint %s is not the cloud's", lease.Status.APIEndpoint)
	}
	checkCloudClusters(t, 1)
	waitSucceeded(t, ns, run.Name)
	waitDestroyed(t, *lease.Status.InstanceRef)
	checkCloudClusters(t, 0)
}

// The cluster has no nodes, so the setup of examples/host applies its Deployment and fails to roll it out.
func TestExternalClusterWithAFailingSetup(t *testing.T) {
	setup, _, _ := strings.Cut(example(t, "host/ready-made.yaml", ""), "---\napiVersion: guestcluster")
	noError(t, rig.ApplyText(t.Context(), "", strings.NewReplacer("install-web", "failing-setup", "--timeout=5m", "--timeout=2s").Replace(setup)))
	applyCloud(t, "    setup: {pipeline: failing-setup, params: {image: 'ghcr.io/fluxcd/flux-cli:v2.7.2'}}\n  minSize: 1\n")
	api := rig.Guest.GuestclusterV1alpha1()
	await := func(what string, done func(*v1alpha1.ClusterInstance) bool) (i *v1alpha1.ClusterInstance) {
		noError(t, rigtest.Wait(t.Context(), what, 6*time.Minute, func(ctx context.Context) (_ bool, _ string, err error) {
			i, err = api.ClusterInstances(poolNamespace).Get(ctx, cloudPool+"-0", metav1.GetOptions{})
			return err == nil && done(i), fmt.Sprint(i.Status.Conditions), err
		}))
		return i
	}
	await("the instance", (*v1alpha1.ClusterInstance).IsAssigned)
	// A paused pool neither deletes nor replaces the failed instance.
	_, err := rig.Exec(t.Context(), "", "kubectl", "patch", "cpool", cloudPool, "-n", poolNamespace, "--type=merge", `--patch={"spec":{"paused":true}}`)
	noError(t, err)
	i := await("its deprovisioning", (*v1alpha1.ClusterInstance).DeprovisionEnded)
	if f := i.Status.Failure; f == nil || f.Reason != string(v1alpha1.ReasonSetupFailed) || f.Run != i.SetupRunName(0) || f.Task != "install" || f.Step != "roll-out" {
		t.Errorf("failure %+v", f)
	}
	pool, err := api.ClusterPools(poolNamespace).Get(t.Context(), cloudPool, metav1.GetOptions{})
	if err != nil || pool.Status.ConsecutiveFailures != 1 {
		t.Errorf("pool status %+v: %v", pool.Status, err)
	}
	checkCloudClusters(t, 0)
	removePool(t, poolNamespace, cloudPool)
	waitDestroyed(t, i.Reference())
}
