package describe

import (
	"context"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"opdev.io/guestcluster/internal/cli/kubeapi"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// nodePods adds the pods that are an instance's nodes, those that do not run first.
func (d Describer) nodePods(ctx context.Context, parent *Node, i *v1alpha1.ClusterInstance) {
	selector := guestcluster.NodeLabel + "," + guestcluster.InstanceUIDLabel + "=" + string(i.UID)
	list, err := kubeapi.List[*corev1.Pod](ctx, d.Core.RESTClient(), kubeapi.Pods, i.Namespace, selector)
	parent.failed(err)
	healthy := []corev1.PodPhase{corev1.PodRunning}
	slices.SortStableFunc(list.Items, func(a, b *corev1.Pod) int {
		return slices.Index(healthy, a.Status.Phase) - slices.Index(healthy, b.Status.Phase)
	})
	for _, pod := range firstOf(parent, "node pods", list.Items) {
		state, role := string(pod.Status.Phase), "Worker"
		if pod.DeletionTimestamp != nil {
			state = "Terminating"
		}
		if pod.Labels[guestcluster.NodeLabel] == "0" {
			role = "ControlPlane"
		}
		n := parent.child("Pod", i.Namespace, pod.Name, state)
		n.detail("Role", role)
		n.detail("Runs on", pod.Spec.NodeName)
		for _, status := range pod.Status.ContainerStatuses {
			if waiting := status.State.Waiting; waiting != nil {
				n.detail("Waiting", waiting.Reason)
				if waiting.Reason == "ContainerCreating" {
					n.detail("Image", status.Image+", which is pulled first if the machine lacks it")
				}
			}
		}
	}
}
