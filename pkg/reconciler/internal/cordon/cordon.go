// Package cordon finds the pods that should leave a cordoned node of the management cluster.
package cordon

import (
	"context"
	"slices"
	"sync"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	coreinformers "k8s.io/client-go/informers/core/v1"
	"k8s.io/client-go/kubernetes"
	corelisters "k8s.io/client-go/listers/core/v1"
	"k8s.io/client-go/tools/cache"
	"k8s.io/component-helpers/resource"
	scheduling "k8s.io/component-helpers/scheduling/corev1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"
	"k8s.io/klog/v2"

	"opdev.io/guestcluster/pkg/plan"
)

// Nodes is a cache of the management cluster's nodes. Its watch starts at the first use, and ends with its context.
// Until the nodes are listed, and for a nil Nodes, none is cordoned.
type Nodes struct{ lister func() corelisters.NodeLister }

// Watch returns a cache that calls cordoned whenever it learns of a cordoned node.
func Watch(ctx context.Context, kube kubernetes.Interface, cordoned func()) *Nodes {
	return &Nodes{sync.OnceValue(func() corelisters.NodeLister {
		informer := coreinformers.NewNodeInformer(kube, 0, cache.Indexers{})
		// Neither call fails before the informer is started.
		_ = informer.SetTransform(trim)
		_, _ = informer.AddEventHandler(cache.FilteringResourceEventHandler{
			FilterFunc: func(obj any) bool {
				node, ok := obj.(*corev1.Node)
				return ok && node.Spec.Unschedulable
			},
			Handler: cache.ResourceEventHandlerFuncs{AddFunc: func(any) { cordoned() }},
		})
		go informer.RunWithContext(ctx)
		return corelisters.NewNodeLister(informer.GetIndexer())
	})}
}

// trim keeps what decides whether a node can take a pod.
func trim(obj any) (any, error) {
	node, ok := obj.(*corev1.Node)
	if ok {
		node.ManagedFields, node.Annotations = nil, nil
		node.Status = corev1.NodeStatus{Allocatable: node.Status.Allocatable, Conditions: node.Status.Conditions}
	}
	return obj, nil
}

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
	cached, _ := n.lister().List(labels.Everything()) // listing a cache does not fail
	var all []corev1.Node
	for _, node := range cached {
		all = append(all, *node)
	}
	return movable(pod, all)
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
