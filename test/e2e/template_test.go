//go:build e2e

package e2e

import (
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/rigtest"
)

// TestTemplateReachesStepsAndVM follows a template through Tekton and the kubelet, which both expand $(...).
func TestTemplateReachesStepsAndVM(t *testing.T) {
	const pool, note = "e2e-template", "$(params.instance) $(TEMPLATE) $$ $(steps.a.results.b)"
	ns := ciNamespace(t)
	t.Cleanup(func() { removePool(t, poolNamespace, pool) })
	apply := func(namespace, text string) {
		if err := rig.ApplyText(t.Context(), namespace, text); err != nil {
			t.Fatal(err)
		}
	}
	apply(poolNamespace, rigtest.PullSecret(guestcluster.DefaultPullSecret))
	apply("", strings.ReplaceAll(crcPoolYAML, crcPool, pool)+`
    labels: {team: ci}
    annotations: {note: "`+note+`"}
    vmTolerations: [{key: hypervisor, operator: Exists}]
    stepPlacement: {nodeSelector: {kubernetes.io/os: linux}, tolerations: [{key: infra, operator: Exists}]}`)
	apply(ns, `{apiVersion: guestcluster.opdev.io/v1alpha1, kind: ClusterLease, metadata: {name: manual},
  spec: {poolRef: {name: `+pool+`, namespace: `+poolNamespace+`}, ttl: 1h}}`)
	defer func() {
		if err := rig.Guest.GuestclusterV1alpha1().ClusterLeases(ns).Delete(t.Context(), "manual", metav1.DeleteOptions{}); err != nil {
			t.Error(err)
		}
	}()
	bound := waitLeaseFor(t, ns, "a bound lease", 15*time.Minute, func(l *v1alpha1.ClusterLease) bool { return l.Status.Phase == v1alpha1.LeaseBound })
	ours := metav1.ListOptions{LabelSelector: "team=ci," + guestcluster.InstanceUIDLabel + "=" + string(bound.Status.InstanceRef.UID)}
	for _, kind := range []schema.GroupVersionResource{vms, vmis, {Version: "v1", Resource: "persistentvolumeclaims"}} {
		list, err := rig.Dynamic.Resource(kind).Namespace(poolNamespace).List(t.Context(), ours)
		if err != nil || len(list.Items) != 1 || list.Items[0].GetAnnotations()["note"] != note {
			t.Errorf("%s: %v, %v", kind.Resource, list, err)
		}
	}
	pods, err := rig.Kube.CoreV1().Pods(poolNamespace).List(t.Context(), ours)
	if err != nil || len(pods.Items) < 2 {
		t.Fatalf("want the pods of the steps and the VM, got %d: %v", len(pods.Items), err)
	}
	for _, pod := range pods.Items {
		taint := "hypervisor"
		if pod.Labels["tekton.dev/taskRun"] != "" {
			taint = "infra"
		}
		if !slices.ContainsFunc(pod.Spec.Tolerations, func(t corev1.Toleration) bool { return t.Key == taint }) {
			t.Errorf("pod %s does not tolerate %s", pod.Name, taint)
		}
	}
}
