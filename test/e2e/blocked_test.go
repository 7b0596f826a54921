//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/rigtest"
)

const blockedNamespace = "e2e-blocked"

// TestQuotasBlockARunVisibly removes one quota after another: Tekton first cannot
// create the TaskRun, then its pod.
func TestQuotasBlockARunVisibly(t *testing.T) {
	ctx, quotas := t.Context(), rig.Kube.CoreV1().ResourceQuotas(blockedNamespace)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	apply := func(text string) {
		t.Helper()
		must(rig.ApplyText(ctx, blockedNamespace, strings.ReplaceAll(text, ": "+poolNamespace+"\n", ": "+blockedNamespace+"\n")))
	}
	namespace, err := os.ReadFile(rig.Root + "/examples/custom-topology/namespace.yaml")
	must(err)
	apply(string(namespace))
	t.Cleanup(func() {
		must(rig.Kube.CoreV1().Namespaces().Delete(context.Background(), blockedNamespace, metav1.DeleteOptions{}))
	})
	stages := []struct{ quota, resource, subject string }{
		{"no-taskruns", "count/taskruns.tekton.dev", "Failed to create TaskRuns"},
		{"no-pods", "pods", "task "},
	}
	for _, s := range stages {
		apply(fmt.Sprintf("apiVersion: v1\nkind: ResourceQuota\nmetadata: {name: %s}\nspec: {hard: {%s: '0'}}", s.quota, s.resource))
		must(rigtest.Wait(ctx, "the status of quota "+s.quota, time.Minute, func(ctx context.Context) (bool, string, error) {
			quota, err := quotas.Get(ctx, s.quota, metav1.GetOptions{})
			return err == nil && len(quota.Status.Used) > 0, "no usage yet", err
		}))
	}
	apply(strings.Replace(poolYAML, "warmSpares: 1", "warmSpares: 0", 1))
	apply("apiVersion: guestcluster.opdev.io/v1alpha1\nkind: ClusterLease\nmetadata: {name: job}\nspec: {poolRef: {name: " + poolName + "}}")
	for n, s := range stages {
		// The second stage includes Tekton's backoff from the first.
		waitLeaseFor(t, blockedNamespace, "quota "+s.quota+" on the lease", time.Duration(n+1)*30*time.Second, func(l *v1alpha1.ClusterLease) bool {
			return l.Status.BoundReason() == v1alpha1.ReasonInstanceBlocked && strings.Contains(l.Status.BoundMessage(), "exceeded quota: "+s.quota)
		})
		pool, err := rig.Guest.GuestclusterV1alpha1().ClusterPools(blockedNamespace).Get(ctx, poolName, metav1.GetOptions{})
		must(err)
		instance, err := rig.Guest.GuestclusterV1alpha1().ClusterInstances(blockedNamespace).Get(ctx, poolName+"-0", metav1.GetOptions{})
		must(err)
		for _, conditions := range [][]metav1.Condition{pool.Status.Conditions, instance.Status.Conditions} {
			if c := meta.FindStatusCondition(conditions, v1alpha1.ConditionReady); !strings.Contains(c.Message, s.quota) || !strings.Contains(c.Message, s.subject) {
				t.Errorf("Ready is %s: %s", c.Reason, c.Message)
			}
		}
		must(quotas.Delete(ctx, s.quota, metav1.DeleteOptions{}))
	}
	waitLease(t, blockedNamespace, "the bind", func(l *v1alpha1.ClusterLease) bool { return l.Status.Phase == v1alpha1.LeaseBound })
}
