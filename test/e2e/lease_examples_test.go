//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/lessee"
)

func TestVersionMatrixExample(t *testing.T) {
	const second = "e2e-matrix"
	api := rig.Guest.GuestclusterV1alpha1()
	noError(t, rig.ApplyText(t.Context(), "", strings.NewReplacer("name: "+poolName, "name: "+second, "warmSpares: 1", "warmSpares: 0").Replace(poolYAML)))
	t.Cleanup(func() {
		noError(t, api.ClusterPools(poolNamespace).Delete(context.Background(), second, metav1.DeleteOptions{}))
	})
	pools := strings.NewReplacer("crc-4-21", poolName, "crc-4-22", second)
	const matrix = "../test/e2e/testdata/matrix-acquire.yaml"
	t.Run("as a group", func(t *testing.T) { testsOnTwoPools(t, "version-matrix.yaml", pools) })
	t.Run("with a matrix over selectors", func(t *testing.T) {
		for _, pool := range []string{poolName, second} {
			_, err := api.ClusterPools(poolNamespace).Patch(t.Context(), pool, types.MergePatchType, []byte(`{"metadata":{"labels":{"id":"`+pool+`"}}}`), metav1.PatchOptions{})
			noError(t, err)
		}
		testsOnTwoPools(t, matrix, strings.NewReplacer("- name: pool\n", "- name: selector\n", "crc-4-21", "id="+poolName, "crc-4-22", "id="+second))
	})
}

func testsOnTwoPools(t *testing.T, file string, pools *strings.Replacer) {
	api, ns := rig.Guest.GuestclusterV1alpha1(), ciNamespace(t)
	run := runPipeline(t, ns, "version-matrix-1", pools.Replace(example(t, file, ns)))
	if done := waitRun(t, ns, run.Name); !done.IsSuccessful() {
		t.Fatalf("run failed: %+v", done.Status.Conditions)
	}
	// On a shared cluster, the second test could not create the namespace.
	if logs := podLogs(t, ns); strings.Count(logs, "namespace/demo created") != 2 {
		t.Errorf("want one test on each of two clusters:\n%s", logs)
	}
	leases, err := api.ClusterLeases(ns).List(t.Context(), metav1.ListOptions{})
	noError(t, err)
	if len(leases.Items) != 2 || leases.Items[0].PoolKey() == leases.Items[1].PoolKey() {
		t.Fatalf("want one lease on each pool: %s", leaseTexts(t.Context(), ns))
	}
	for _, l := range leases.Items {
		if l.Annotations[guestcluster.ReleasedByAnnotation] == "" {
			t.Errorf("the release Task skipped lease %s", l.Name)
		}
		waitDestroyed(t, *l.Status.InstanceRef)
	}
}

func TestHoldOnFailureExample(t *testing.T) {
	const name = "hold-on-failure-1"
	t.Run("a failed run keeps its cluster", func(t *testing.T) {
		ns := ciNamespace(t)
		run := runPipeline(t, ns, name, example(t, "hold-on-failure.yaml", ns))
		waitRun(t, ns, name)
		lease := waitLease(t, ns, "a held lease", (*v1alpha1.ClusterLease).Held)
		if logs := podLogs(t, ns); strings.Count(logs, lessee.HoldInstructions(lease)) != 2 || !strings.Contains(logs, `"missing" not found`) {
			t.Errorf("want the test's failure and the instructions of both Tasks:\n%s", logs)
		}
		deleteRun(t, run)
		waitLease(t, ns, "a lease that is still held", (*v1alpha1.ClusterLease).Held)
		_, err := rig.Kube.CoreV1().Secrets(ns).Get(t.Context(), lease.AccessSecretName(), metav1.GetOptions{})
		noError(t, err)
		noError(t, rig.Guest.GuestclusterV1alpha1().ClusterLeases(ns).Delete(t.Context(), lease.Name, metav1.DeleteOptions{}))
		waitDestroyed(t, *lease.Status.InstanceRef)
	})
	t.Run("a successful run releases it", func(t *testing.T) {
		ns := ciNamespace(t)
		runPipeline(t, ns, name, strings.Replace(example(t, "hold-on-failure.yaml", ns), "[get, configmap,", "[create, configmap,", 1))
		if done := waitRun(t, ns, name); !done.IsSuccessful() {
			t.Fatalf("run failed: %+v", done.Status.Conditions)
		}
		checkReason(t, waitLease(t, ns, "an ended lease", (*v1alpha1.ClusterLease).Ended), []v1alpha1.Reason{v1alpha1.ReasonHolderDone})
	})
}

func TestSixDeclaredRunsShareTwoClusters(t *testing.T) {
	const pool = "e2e-pairs"
	small := strings.NewReplacer("name: "+poolName, "name: "+pool, "warmSpares: 1", "warmSpares: 0", "maxSize: 4", "maxSize: 2")
	noError(t, rig.ApplyText(t.Context(), "", small.Replace(poolYAML)))
	t.Cleanup(func() {
		pools := rig.Guest.GuestclusterV1alpha1().ClusterPools(poolNamespace)
		noError(t, pools.Delete(context.Background(), pool, metav1.DeleteOptions{}))
	})
	ns := ciNamespace(t)
	manifests := strings.NewReplacer("value: hcp-pool", "value: "+pool, "value: "+poolName, "value: "+pool).
		Replace(example(t, "two-clusters.yaml", ns))
	var names []string
	for n := range 6 {
		names = append(names, runPipeline(t, ns, fmt.Sprint("pair-", n), manifests).Name)
	}
	for _, name := range names {
		run := waitRun(t, ns, name)
		if !run.IsSuccessful() {
			t.Errorf("run %s has failed: %v; leases: %s", name, run.Status.Conditions, leaseTexts(t.Context(), ns))
		}
	}
}
