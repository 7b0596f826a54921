// Package cordon caches the nodes of the management cluster, and finds the pods that should leave a cordoned one.
package cordon

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/component-helpers/resource"
	scheduling "k8s.io/component-helpers/scheduling/corev1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"
	"k8s.io/klog/v2"

	"opdev.io/guestcluster/pkg/plan"
)

// Cordoned reports whether the named node is unschedulable.
func (n *Nodes) Cordoned(name string) bool {
	if n == nil || name == "" {
		return false
	}
	node, err := n.lister().Get(name)
	return err == nil && node.Spec.Unschedulable
}

// ShouldLeave reports whether a pod is on a cordoned node, and a pod like it would be scheduled to another.
func (n *Nodes) ShouldLeave(pod *corev1.Pod) bool {
	if !n.Cordoned(pod.Spec.NodeName) {
		return false
	}
	return movable(pod, n.all())
}

// movable applies the scheduler's filters that do not depend on other pods. A pod that
// tolerates a cordon is not movable, because its replacement could come back to the same node.
func movable(pod *corev1.Pod, nodes []corev1.Node) bool {
	if tolerates(pod, corev1.Taint{Key: corev1.TaintNodeUnschedulable, Effect: corev1.TaintEffectNoSchedule}) {
		return false
	}
	schedulable := plan.EndpointNodes(nodes)
	return slices.ContainsFunc(schedulable, func(node corev1.Node) bool { return fits(pod, &node) })
}

func fits(pod *corev1.Pod, node *corev1.Node) bool {
	for name, request := range resource.PodRequests(pod, resource.PodResourcesOptions{}) {
		if request.Cmp(node.Status.Allocatable[name]) > 0 {
			return false
		}
	}
	repelled := slices.ContainsFunc(node.Spec.Taints, func(taint corev1.Taint) bool {
		return taint.Effect != corev1.TaintEffectPreferNoSchedule && !tolerates(pod, taint)
	})
	selected, _ := nodeaffinity.GetRequiredNodeAffinity(pod).Match(node) // an invalid term matches nothing
	return selected && !repelled
}

func tolerates(pod *corev1.Pod, taint corev1.Taint) bool {
	return scheduling.TolerationsTolerateTaint(klog.Background(), pod.Spec.Tolerations, &taint, true)
}
