package provider

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/internal/base/denial"
	"opdev.io/guestcluster/internal/decision"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
)

// Annotations that autoscalers read. Karpenter evicts any pod by default,
// and the cluster autoscaler none that has an emptyDir or a custom controller.
const (
	SafeToEvict  = "cluster-autoscaler.kubernetes.io/safe-to-evict"
	DoNotDisrupt = "karpenter.sh/do-not-disrupt"
)

// markInterval is the least time between two tries to give an instance's pods the same EvictionMarks.
const markInterval = time.Minute

var errMarksRemoved = errors.New("admission removes its label or annotations")

// EvictionMarks are the labels and annotations that tell drains and autoscalers how to treat an instance's pods.
type EvictionMarks struct{ Labels, Annotations map[string]string }

// EvictionMarksOf returns those of an instance, without the annotations that its template sets.
func EvictionMarksOf(i *v1alpha1.ClusterInstance) (marks EvictionMarks) {
	switch {
	case i.Spec.ClaimRef != nil:
		marks.Labels = map[string]string{guestcluster.LeasedLabel: "true"}
		marks.Annotations = map[string]string{SafeToEvict: "false", DoNotDisrupt: "true"}
	case !i.Standalone() && i.Status.ReadyTime != nil:
		// A new pod must not have this: a controller that may not patch it would leave a leased cluster evictable.
		marks.Annotations = map[string]string{SafeToEvict: "true"}
	}
	maps.DeleteFunc(marks.Annotations, func(key, _ string) bool {
		_, set := i.Spec.Template.Annotations[key]
		return set
	})
	return marks
}

// AreOn reports whether a pod has all of the marks.
func (m EvictionMarks) AreOn(pod *corev1.Pod) bool {
	return labels.Equals(labels.Merge(pod.Labels, m.Labels), pod.Labels) &&
		labels.Equals(labels.Merge(pod.Annotations, m.Annotations), pod.Annotations)
}

// MarkPods gives an instance's pods their EvictionMarks. A refusal is only a warning, because the cluster works without them.
func (b *Base) MarkPods(ctx context.Context, i *v1alpha1.ClusterInstance, list func() ([]corev1.Pod, error)) error {
	marks := EvictionMarksOf(i)
	key := fmt.Sprint(i.UID, i.VMIUID(), marks)
	_, tried := b.Marked.Age(b.Clock, key)
	if tried {
		return nil
	}
	pods, err := list()
	for _, pod := range pods {
		if err == nil && !marks.AreOn(&pod) {
			err = b.markPod(ctx, &pod, marks)
		}
	}
	refused := denial.Is(err) || errors.Is(err, errMarksRemoved)
	switch {
	case refused && i.Spec.ClaimRef != nil:
		kit.Warn(ctx, i, v1alpha1.ReasonNotProtected, "drains and autoscalers do not wait for this lease: "+explainUnmarked(i, err))
	case refused:
		decision.Log(ctx, i, string(v1alpha1.ReasonRequestRefused), "autoscalers are not told that this is a spare: "+err.Error())
	case err != nil:
		return err
	}
	b.Marked.Add(b.Clock, key, markInterval)
	return nil
}

// explainUnmarked puts the advice first, because the list of SCCs fills an Event.
func explainUnmarked(i *v1alpha1.ClusterInstance, err error) string {
	text := denial.Message(err, nil)
	if i.Spec.Type != v1alpha1.TypeCRC || !denial.BySCC(text) {
		return text
	}
	return fmt.Sprintf("to let the controller label the VM's pod, run: kubectl apply -n %s -f examples/drain/launcher-scc.yaml"+
		" # The refusal was: %s",
		i.Namespace, v1alpha1.Truncate(text, 600))
}

func (b *Base) markPod(ctx context.Context, pod *corev1.Pod, marks EvictionMarks) error {
	meta := metav1.ObjectMeta{UID: pod.UID, Labels: marks.Labels, Annotations: marks.Annotations}
	patch, _ := json.Marshal(metav1.PartialObjectMetadata{ObjectMeta: meta}) // metadata always encodes
	stored, err := b.Kube.CoreV1().Pods(pod.Namespace).Patch(ctx, pod.Name, types.MergePatchType, patch, metav1.PatchOptions{})
	if err == nil && !marks.AreOn(stored) {
		err = errMarksRemoved
	}
	if err != nil && !apierrors.IsNotFound(err) {
		return fmt.Errorf("patch Pod %s: %w", pod.Name, err)
	}
	return nil
}

// GuestPods lists the pods of an instance that have a label.
func (b *Base) GuestPods(ctx context.Context, i *v1alpha1.ClusterInstance, label string) ([]corev1.Pod, error) {
	selector := fmt.Sprintf("%s=%s,%s", guestcluster.InstanceUIDLabel, i.UID, label)
	list, err := b.Kube.CoreV1().Pods(i.Namespace).List(ctx, metav1.ListOptions{LabelSelector: selector})
	if err != nil {
		return nil, fmt.Errorf("list the cluster's pods: %w", err)
	}
	return list.Items, nil
}

// IsSpare reports whether an instance is its pool's to judge. Any other is its user's to break.
func IsSpare(i *v1alpha1.ClusterInstance) bool { return i.Spec.ClaimRef == nil && !i.Standalone() }

// Evacuate fails a spare that has a pod with a label on a cordoned machine, if another machine could take that pod
// and the pool can create instances. It reads the pods only if one of the given machines is cordoned.
func (b *Base) Evacuate(ctx context.Context, i *v1alpha1.ClusterInstance, label string, machines ...string) error {
	if !IsSpare(i) || !slices.ContainsFunc(machines, b.Nodes.Cordoned) {
		return nil
	}
	pool, err := b.Client.GuestclusterV1alpha1().ClusterPools(i.Namespace).Get(ctx, i.Spec.PoolRef.Name, metav1.GetOptions{})
	if err != nil {
		return fmt.Errorf("read pool %s: %w", i.Spec.PoolRef.Name, err)
	}
	if pool.Spec.Paused || !meta.IsStatusConditionTrue(pool.Status.Conditions, v1alpha1.ConditionReady) {
		return nil
	}
	pods, err := b.GuestPods(ctx, i, label)
	for _, pod := range pods {
		if b.Nodes.ShouldLeave(&pod) {
			b.FailDisrupted(i, v1alpha1.ReasonMachineCordoned,
				fmt.Sprintf("pod %s is on node %s, which is cordoned: the pool replaces the instance", pod.Name, pod.Spec.NodeName))
		}
	}
	return err
}

// FailDisrupted fails an instance for a cause that is no fault of its template.
func (b *Base) FailDisrupted(i *v1alpha1.ClusterInstance, reason v1alpha1.Reason, message string) {
	now := metav1.NewTime(b.Clock.Now())
	i.MarkFailed(v1alpha1.FailureStatus{Reason: string(reason), Message: message, Time: now, Disrupted: true})
}
