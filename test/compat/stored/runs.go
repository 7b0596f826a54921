package stored

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// LeaseOf returns the name of the lease that a PipelineRun acquires without a slot.
func (n Namespace) LeaseOf(run string) string {
	n.T.Helper()
	return "run-" + n.Get("PipelineRun/"+run, "{.metadata.uid}")
}

// RequireDeferredRelease requires that a lease that a finally task has released stays Bound until endRun
// ends its PipelineRun. The reason Released, in place of HolderDone, shows that the release was understood.
func (n Namespace) RequireDeferredRelease(run string, endRun func()) {
	n.T.Helper()
	lease := "ClusterLease/" + n.LeaseOf(run)
	n.Patch(lease, "spec: {ttl: 2h}") // The response shows that the controller has reconciled the lease.
	n.Await(lease, "{.status.phase} {.status.effectiveTTL}", string(v1alpha1.LeaseBound)+" 2h0m0s")
	endRun()
	n.RequireReleased(n.LeaseOf(run))
}

// RequireReleased waits for the end of a lease, and requires that a release has caused it.
func (n Namespace) RequireReleased(name string) {
	n.T.Helper()
	lease := "ClusterLease/" + name
	n.AwaitChange(lease, "{.status.endedTime}", "")
	reason := n.Get(lease, boundReason)
	if reason != string(v1alpha1.ReasonReleased) {
		n.T.Errorf("%s has ended with the reason %s, want %s", lease, reason, v1alpha1.ReasonReleased)
	}
}

// ReuseEndedLease recreates an ended lease on a pool. Only the annotation of the ended lease's Secret
// allows the controller to replace that Secret, without which the new lease cannot be bound.
func (n Namespace) ReuseEndedLease(name string, pools Namespace, pool string) {
	n.T.Helper()
	client, _ := n.resource("ClusterLease")
	n.must(client.Delete(n.T.Context(), name, metav1.DeleteOptions{}))
	n.Await("ClusterLease", `{.items[?(@.metadata.name=="`+name+`")].kind}`, "")
	secret := "Secret/" + name + "-access"
	n.Await(secret, "{.metadata.ownerReferences[*].kind}", "PipelineRun")

	lease := &unstructured.Unstructured{}
	lease.SetGroupVersionKind(v1alpha1.SchemeGroupVersion.WithKind("ClusterLease"))
	lease.SetName(name)
	poolRef := map[string]string{"namespace": pools.Name, "name": pool}
	n.must(unstructured.SetNestedStringMap(lease.Object, poolRef, "spec", "poolRef"))
	created, err := client.Create(n.T.Context(), lease, metav1.CreateOptions{})
	n.must(err)
	n.Await("ClusterLease/"+name, "{.status.phase}", string(v1alpha1.LeaseBound))
	n.Await(secret, "{.metadata.ownerReferences[*].uid}", string(created.GetUID()))
}
