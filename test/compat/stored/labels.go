package stored

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// SelectOutdatedSpare leases from a paused pool with the labels team=a and cni=cilium. Only the label record
// of its one spare shows that this was created with cni=calico, so only the selector team=a may get it.
func (n Namespace) SelectOutdatedSpare(pools Namespace) {
	n.T.Helper()
	n.createSelectorLease("changed-label", pools, "cni", "cilium")
	n.Await("ClusterLease/changed-label", boundReason, string(v1alpha1.ReasonPoolPaused))
	n.createSelectorLease("kept-label", pools, "team", "a")
	n.Await("ClusterLease/kept-label", "{.status.phase}", string(v1alpha1.LeaseBound))
}

func (n Namespace) createSelectorLease(name string, pools Namespace, key, value string) {
	n.T.Helper()
	lease := &unstructured.Unstructured{}
	lease.SetGroupVersionKind(v1alpha1.SchemeGroupVersion.WithKind("ClusterLease"))
	lease.SetName(name)
	n.must(unstructured.SetNestedField(lease.Object, pools.Name, "spec", "poolSelector", "namespace"))
	n.must(unstructured.SetNestedField(lease.Object, value, "spec", "poolSelector", "matchLabels", key))
	client, _ := n.resource("ClusterLease")
	_, err := client.Create(n.T.Context(), lease, metav1.CreateOptions{})
	n.must(err)
}
