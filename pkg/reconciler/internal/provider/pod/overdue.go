package pod

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"

	"opdev.io/guestcluster/internal/base/podstate"
	"opdev.io/guestcluster/internal/host/podnode"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
)

// rescuePause is how long a thawing pod that has failed stays, so that its reason is seen.
const rescuePause = time.Minute

// overdue says whether a deleted pod should be gone. Its deletionTimestamp is the end of its grace period.
func overdue(pod metav1.Object, now time.Time) bool {
	deadline := pod.GetDeletionTimestamp()
	return deadline != nil && now.Sub(deadline.Time) >= podstate.KillTime
}

// rescue thaws a node pod that is overdue, and says why it still exists. For any other pod it returns "".
func (p *Provider) rescue(ctx context.Context, i *v1alpha1.ClusterInstance, seen metav1.Object) string {
	if !overdue(seen, p.Clock.Now()) {
		return ""
	}
	pod, err := p.Kube.CoreV1().Pods(i.Namespace).Get(ctx, seen.GetName(), metav1.GetOptions{})
	if err != nil || pod.UID != seen.GetUID() || pod.Spec.NodeName == "" {
		return ""
	}
	why := podstate.Overdue(pod, p.Clock.Now())
	if failure := p.killFailure(ctx, pod); failure != "" {
		why = "cannot be killed on node " + pod.Spec.NodeName + ": " + podnode.Quote(failure)
	}
	if err := p.ensureRescuer(ctx, i, pod); err != nil {
		why += "; no pod can thaw its cgroups: " + podnode.Quote(err.Error())
	}
	return why
}

// ensureRescuer creates a pod that the node pod owns, so that garbage collection deletes it afterwards.
func (p *Provider) ensureRescuer(ctx context.Context, i *v1alpha1.ClusterInstance, node *corev1.Pod) error {
	spec, running := podnode.RescueSpec(node)
	if !running {
		return nil
	}
	limits, err := kit.LimitRanges(ctx, p.Kube, node.Namespace)
	if err != nil {
		return err
	}
	limits.FitSteps(&spec.Containers[0].Resources)
	rescuer := &corev1.Pod{ObjectMeta: i.ChildMeta(fmt.Sprintf("%s-thaw-%.5s", node.Name, node.UID)), Spec: spec}
	rescuer.OwnerReferences = []metav1.OwnerReference{{APIVersion: "v1", Kind: "Pod", Name: node.Name, UID: node.UID, Controller: new(true)}}
	pods := p.Kube.CoreV1().Pods(node.Namespace)
	rescuer, err = kit.EnsureOwned(ctx, pods, kit.Owner{Object: node}, "Pod", rescuer)
	if err != nil || rescuer.Status.Phase != corev1.PodFailed {
		return err
	}
	// The kubelet never starts a pod that it has rejected or evicted, so a later pass creates another.
	rejection := fmt.Errorf("pod %s has failed: %s: %s", rescuer.Name, rescuer.Status.Reason, rescuer.Status.Message)
	if p.Clock.Now().Sub(rescuer.CreationTimestamp.Time) < rescuePause {
		return rejection
	}
	return errors.Join(rejection, pods.Delete(ctx, rescuer.Name, *metav1.NewPreconditionDeleteOptions(string(rescuer.UID))))
}

// killFailure returns the kubelet's latest error, which only an Event has, or "" if none can be read.
func (p *Provider) killFailure(ctx context.Context, pod *corev1.Pod) string {
	selector := fields.Set{"involvedObject.uid": string(pod.UID), "reason": "FailedKillPod"}
	events, err := p.Kube.CoreV1().Events(pod.Namespace).List(ctx, metav1.ListOptions{FieldSelector: selector.String()})
	if err != nil || len(events.Items) == 0 {
		return ""
	}
	return slices.MaxFunc(events.Items, func(a, b corev1.Event) int { return a.LastTimestamp.Compare(b.LastTimestamp.Time) }).Message
}
