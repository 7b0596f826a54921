package pod

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/base/denial"
	"opdev.io/guestcluster/internal/decision"
	"opdev.io/guestcluster/internal/host/podjob"
	"opdev.io/guestcluster/internal/host/podnode"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/reconciler/claim"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
)

// maxOverdue is how long an attempt waits for an old pod beyond its grace period. The pool then uses another slot.
const maxOverdue = 2 * time.Minute

// startNodes creates the pods of the current attempt. It replaces those of an
// earlier one, whose step may have left them in any state.
func (p *Provider) startNodes(ctx context.Context, i *v1alpha1.ClusterInstance, job *podjob.Job) error {
	pods := p.Kube.CoreV1().Pods(i.Namespace)
	limits, err := kit.LimitRanges(ctx, p.Kube, i.Namespace)
	if err != nil {
		return err
	}
	var ending []string
	for n := range job.Pods {
		want := nodePod(i, job, n)
		if err := limits.FitNode(&want.Spec.Containers[0].Resources); err != nil {
			return &kit.RefusedError{Reason: v1alpha1.ReasonLimitRangeExceeded, Message: err.Error()}
		}
		live, err := kit.EnsureOwned(ctx, pods, kit.Owner{Object: i}, "Pod", want)
		if err != nil && len(ending) > 0 {
			continue // the old pods may still count against a quota
		} else if err != nil {
			return explainRefusal(i, n, err)
		}
		made, _ := strconv.Atoi(live.Labels[guestcluster.AttemptLabel]) // a missing label counts as the first attempt
		if made >= attempt(i) && live.DeletionTimestamp == nil {
			continue
		}
		if why := p.rescue(ctx, i, live); why != "" {
			if p.Clock.Since(live.DeletionTimestamp.Time) >= maxOverdue {
				message := "the next attempt needs the name of node pod " + live.Name + " (" + why + ")"
				p.FailDisrupted(i, v1alpha1.ReasonNodeLost, message)
				return &kit.RefusedError{Reason: v1alpha1.ReasonNodeLost, Message: message}
			}
			ending = slices.Insert(ending, 0, live.Name+" ("+why+")")
			continue
		}
		if ending = append(ending, live.Name); live.DeletionTimestamp != nil {
			continue
		}
		if err := pods.Delete(ctx, live.Name, claim.OnlyThis(live.UID)); err != nil && !apierrors.IsNotFound(err) {
			return fmt.Errorf("delete Pod %s: %w", live.Name, err)
		}
		decision.Deleted(ctx, i, "Pod", live.Name)
	}
	p.watcher.watch(i.Namespace)
	if len(ending) > 0 {
		return kit.Waitf(v1alpha1.ReasonPreparing, "waiting for the deletion of Pod %s, so that this attempt gets new nodes", ending[0])
	}
	return nil
}

func attempt(i *v1alpha1.ClusterInstance) int {
	if i.Status.Run == nil {
		return 0
	}
	return int(i.Status.Run.Attempt)
}

// nodePod is the pod of node n.
func nodePod(i *v1alpha1.ClusterInstance, job *podjob.Job, n int) *corev1.Pod {
	pod := &corev1.Pod{ObjectMeta: i.ChildMeta(job.Pods[n]), Spec: podnode.Spec(job, n)}
	pod.Labels[guestcluster.NodeLabel] = strconv.Itoa(n)
	pod.Labels[guestcluster.AttemptLabel] = strconv.Itoa(attempt(i))
	if n == 0 {
		pod.Labels[guestcluster.EndpointLabel] = string(i.UID)
	}
	podnode.Place(&pod.Spec, &i.Spec.Template)
	return pod
}

// explainRefusal says what to do about the API server's refusal of node n.
func explainRefusal(i *v1alpha1.ClusterInstance, n int, err error) error {
	if !denial.Is(err) || apierrors.HasStatusCause(err, corev1.NamespaceTerminatingCause) {
		return err
	}
	text := denial.Message(err, nil)
	wait := &kit.WaitError{Reason: v1alpha1.ReasonRequestRefused, Message: text, Denied: true, After: kit.RetryInterval}
	// The advice comes first, because an SCC's list of violations fills the message.
	switch {
	case strings.Contains(text, "violates PodSecurity"):
		wait.Reason, wait.Message = v1alpha1.ReasonPrivilegedPodsRefused, "Pod Security refuses the node pods. "+enableAdvice(i.Namespace)+"; "+text
	case denial.BySCC(text):
		wait.Reason, wait.Message = v1alpha1.ReasonPrivilegedPodsRefused, "no SCC admits the node pods. "+enableAdvice(i.Namespace)+"; "+text
	case strings.Contains(text, "error looking up service account"):
		wait.Reason, wait.Message = v1alpha1.ReasonPodNodesDisabled, "ServiceAccount "+guestcluster.NodeServiceAccount+" does not exist. "+enableAdvice(i.Namespace)
	case denial.ByQuota(text):
		wait.Message = fmt.Sprintf("the namespace's quota has room for %d of %d nodes: raise it, or lower %s or template.pod.workers; %s",
			n, len(i.NodePodNames()), sizeFields(i.Spec.Template.Pod), text)
		if n > 0 {
			// Instances that each kept some nodes could wait for each other forever.
			return &kit.RefusedError{Reason: wait.Reason, Message: wait.Message}
		}
	default:
		return err
	}
	return wait
}

// sizeFields names the fields that determine what a node counts against a quota.
func sizeFields(t *v1alpha1.PodTemplate) string {
	fields := "template.memory, template.cores"
	if t.CPURequest != nil {
		fields += ", template.pod.cpuRequest"
	}
	if t.DiskLimit != nil {
		fields += ", template.pod.diskLimit"
	}
	return fields
}

// inspect returns the worst problem of an instance's nodes. It reports one only after a live read.
func (p *Provider) inspect(ctx context.Context, i *v1alpha1.ClusterInstance) (first problem, err error) {
	cached, now := p.watcher.watch(i.Namespace), p.Clock.Now()
	for _, name := range i.NodePodNames() {
		pod, err := cached.Get(name)
		if err == nil && diagnose(i, name, pod, now).reason == "" {
			continue
		}
		pod, err = p.Kube.CoreV1().Pods(i.Namespace).Get(ctx, name, metav1.GetOptions{})
		if apierrors.IsNotFound(err) {
			pod = nil
		} else if err != nil {
			return problem{}, fmt.Errorf("read Pod %s: %w", name, err)
		}
		if found := diagnose(i, name, pod, now); found.lost {
			return found, nil
		} else if first.reason == "" {
			first = found
		}
	}
	return first, nil
}
