package broker

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	typedcorev1 "k8s.io/client-go/kubernetes/typed/core/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/test/internal/server"
)

const (
	// nodeGracePeriod is the default of --node-monitor-grace-period.
	// Upstream: kubernetes, pkg/controller/nodelifecycle/config/v1alpha1/defaults.go.
	nodeGracePeriod = 50 * time.Second
	// toleration is how long a pod tolerates an unreachable node.
	// Upstream: kubernetes, plugin/pkg/admission/defaulttolerationseconds/admission.go.
	toleration = 300 * time.Second
	// kubeletFinalizer keeps a deleted pod until its kubelet confirms the end. The API in memory has no grace periods.
	kubeletFinalizer = "test/kubelet"
)

// Nodes simulates the scheduler, the kubelets and the node lifecycle controller of the management cluster.
// It needs the API in memory, which lets it set a pod's nodeName.
type Nodes struct {
	// Names of the machines.
	Names []string

	// capacity is the number of node pods that fit one machine. Other pods take no room.
	capacity int
	nodes    typedcorev1.NodeInterface
	pods     typedcorev1.PodInterface
	ctx      context.Context
	mu       channelMutex
	// died has the machines that are off, with the time of their death.
	died     map[string]time.Time
	cordoned map[string]bool
}

// StartNodes registers the machines, and runs the pods of a namespace on them until the test ends.
func StartNodes(t testing.TB, s *server.Server, namespace string, capacity int, names ...string) *Nodes {
	t.Helper()
	n := &Nodes{
		Names: names, capacity: capacity, nodes: s.Kube.CoreV1().Nodes(), pods: s.Kube.CoreV1().Pods(namespace),
		ctx: s.Context, mu: make(channelMutex, 1), died: map[string]time.Time{}, cordoned: map[string]bool{},
	}
	for _, name := range names {
		_, err := n.nodes.Create(n.ctx, ReadyNode(name), metav1.CreateOptions{})
		if err != nil {
			t.Fatal(err)
		}
	}
	go Follow(n.ctx, n.pods.List, n.pods.Watch, func(runtime.Object, bool) { n.sync() })
	return n
}

// ReadyNode builds a Node of the management cluster.
func ReadyNode(name string) *corev1.Node {
	node := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: name}}
	node.Status.Conditions = []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionTrue}}
	node.Status.Allocatable = corev1.ResourceList{"cpu": resource.MustParse("8"), "memory": resource.MustParse("32Gi")}
	return node
}

func isReadyNode(node *corev1.Node) bool {
	return slices.ContainsFunc(node.Status.Conditions, func(c corev1.NodeCondition) bool {
		return c.Type == corev1.NodeReady && c.Status == corev1.ConditionTrue
	})
}

// Kill cuts a machine off, until the returned function is called.
func (n *Nodes) Kill(name string) (repair func()) {
	n.change(name, func() { n.died[name] = time.Now() })
	for _, after := range []time.Duration{nodeGracePeriod, nodeGracePeriod + toleration} {
		time.AfterFunc(after, func() { n.change(name, func() {}) })
	}
	return func() { n.change(name, func() { delete(n.died, name) }) }
}

// Cordon makes a machine unschedulable, until the returned function is called.
func (n *Nodes) Cordon(name string) (uncordon func()) {
	n.change(name, func() { n.cordoned[name] = true })
	return func() { n.change(name, func() { delete(n.cordoned, name) }) }
}

// Drain evicts a machine's node pods, except those that the PodDisruptionBudget for leased clusters protects.
func (n *Nodes) Drain(name string) {
	for _, pod := range n.Pods() {
		evictable := pod.Labels[guestcluster.NodeLabel] != "" && pod.Labels[guestcluster.LeasedLabel] == ""
		if evictable && pod.Spec.NodeName == name {
			n.evict(&pod, "EvictionByEvictionAPI")
		}
	}
}

// Pods lists the pods of the namespace.
func (n *Nodes) Pods() []corev1.Pod {
	list, err := n.pods.List(n.ctx, metav1.ListOptions{})
	if err != nil { // the API in memory fails only after the end of the test
		return nil
	}
	return list.Items
}

// IsDead reports whether a machine is off.
func (n *Nodes) IsDead(name string) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.deadFor(name, 0)
}

// Room counts the further node pods that the working and schedulable machines can take beside the given ones.
func (n *Nodes) Room(pods []corev1.Pod) (room int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, name := range n.Names {
		if !n.deadFor(name, 0) && !n.cordoned[name] {
			room += n.free(name, pods)
		}
	}
	return room
}

func (n *Nodes) free(name string, pods []corev1.Pod) int {
	free := n.capacity
	for _, pod := range pods {
		if pod.Spec.NodeName == name && pod.Labels[guestcluster.NodeLabel] != "" {
			free--
		}
	}
	return free
}

func (n *Nodes) deadFor(name string, d time.Duration) bool {
	died, dead := n.died[name]
	return dead && time.Since(died) >= d
}

// change edits the state of a machine, and updates its Node and all pods.
func (n *Nodes) change(name string, edit func()) {
	n.mu.Lock()
	edit()
	ready := corev1.ConditionTrue
	if n.deadFor(name, nodeGracePeriod) {
		ready = corev1.ConditionUnknown
	}
	spec := fmt.Appendf(nil, `{"spec": {"unschedulable": %t}}`, n.cordoned[name])
	status := fmt.Appendf(nil, `{"status": {"conditions": [{"type": "Ready", "status": %q}]}}`, ready)
	_, _ = n.nodes.Patch(n.ctx, name, types.MergePatchType, spec, metav1.PatchOptions{})
	_, _ = n.nodes.Patch(n.ctx, name, types.MergePatchType, status, metav1.PatchOptions{}, "status")
	n.mu.Unlock()
	n.sync()
}

// sync takes the next step for each pod. It ignores a conflict, because the other write causes another call.
func (n *Nodes) sync() {
	n.mu.Lock()
	defer n.mu.Unlock()
	pods := n.Pods()
	for k := range pods {
		pod, machine := &pods[k], pods[k].Spec.NodeName
		switch {
		case machine == "":
			n.schedule(pod, pods)
		case n.deadFor(machine, nodeGracePeriod+toleration) && len(n.died) < len(n.Names): // a full disruption stops evictions
			// Upstream: kubernetes, pkg/controller/tainteviction/taint_eviction.go, addConditionAndDeletePod.
			n.evict(pod, "DeletionByTaintManager")
		case n.deadFor(machine, nodeGracePeriod):
			// Upstream: kubernetes, pkg/controller/util/node/controller_utils.go, MarkPodsNotReady.
			n.report(pod, corev1.ConditionFalse, "", corev1.PodReady)
		case n.deadFor(machine, 0):
		case pod.DeletionTimestamp != nil:
			pod.Finalizers = nil
			_, _ = n.pods.Update(n.ctx, pod, metav1.UpdateOptions{})
		default:
			pod.Status.Phase = corev1.PodRunning
			n.report(pod, corev1.ConditionTrue, "", corev1.PodScheduled, corev1.ContainersReady, corev1.PodReady)
		}
	}
}

// schedule prefers the machine with the most room, as the scheduler's strategy LeastAllocated does.
func (n *Nodes) schedule(pod *corev1.Pod, pods []corev1.Pod) {
	best, most := "", -1
	if pod.Labels[guestcluster.NodeLabel] != "" {
		most = 0
	}
	for _, name := range n.Names {
		schedulable := !n.cordoned[name] && !n.deadFor(name, nodeGracePeriod)
		if schedulable && n.free(name, pods) > most {
			best, most = name, n.free(name, pods)
		}
	}
	if best == "" {
		n.report(pod, corev1.ConditionFalse, corev1.PodReasonUnschedulable, corev1.PodScheduled)
		return
	}
	pod.Spec.NodeName, pod.Finalizers = best, []string{kubeletFinalizer}
	_, _ = n.pods.Update(n.ctx, pod, metav1.UpdateOptions{})
}

func (n *Nodes) evict(pod *corev1.Pod, reason string) {
	if pod.DeletionTimestamp == nil {
		n.report(pod, corev1.ConditionTrue, reason, corev1.DisruptionTarget)
		_ = n.pods.Delete(n.ctx, pod.Name, *metav1.NewPreconditionDeleteOptions(string(pod.UID)))
	}
}

// report sets conditions of a pod, unless it has them.
func (n *Nodes) report(pod *corev1.Pod, status corev1.ConditionStatus, reason string, kinds ...corev1.PodConditionType) {
	changed := false
	for _, kind := range kinds {
		ofKind := func(c corev1.PodCondition) bool { return c.Type == kind }
		k := slices.IndexFunc(pod.Status.Conditions, ofKind)
		if k < 0 || pod.Status.Conditions[k].Status != status {
			next := corev1.PodCondition{Type: kind, Status: status, Reason: reason, LastTransitionTime: metav1.Now()}
			pod.Status.Conditions, changed = append(slices.DeleteFunc(pod.Status.Conditions, ofKind), next), true
		}
	}
	if changed {
		_, _ = n.pods.UpdateStatus(n.ctx, pod, metav1.UpdateOptions{})
	}
}
