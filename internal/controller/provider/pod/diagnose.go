package pod

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/base/printable"
	"opdev.io/guestcluster/internal/base/topology"
	"opdev.io/guestcluster/internal/host/podjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/reconciler/follow"
	"opdev.io/guestcluster/pkg/runs"
)

const (
	maxQuote = 500
	// exitKilled is the exit code after SIGKILL.
	exitKilled = 137
	// sandboxGrace allows for a pull, because a kubelet may report the sandbox only afterwards.
	sandboxGrace = 3 * time.Minute
)

// cannotExecute matches what runc, crun and the kernel say of a command that the image lacks, or has for another architecture.
var cannotExecute = regexp.MustCompile(`exec format error|exec(utable file|:| container process).*(not found|[Nn]o such file)`)

// problem is what is wrong with a node. The zero value is nothing.
type problem struct {
	reason  v1alpha1.Reason
	message string
	// lost is set if the node will never run again.
	lost bool
}

// diagnose judges the pod of a node, which is nil if it does not exist.
func diagnose(i *v1alpha1.ClusterInstance, name string, pod *corev1.Pod, now time.Time) problem {
	found := problem{reason: v1alpha1.ReasonNodeLost, message: "was deleted", lost: true}
	if pod != nil && metav1.IsControlledBy(pod, i) {
		found = cmp.Or(ended(&i.Spec.Template, pod), stuck(pod, now))
	}
	if found.reason != "" {
		found.message = "node pod " + name + " " + found.message
	}
	return found
}

func ended(t *v1alpha1.ClusterTemplate, pod *corev1.Pod) problem {
	lost := func(reason v1alpha1.Reason, format string, args ...any) problem {
		return problem{reason: reason, message: fmt.Sprintf(format, args...), lost: true}
	}
	notNodeImage := func(cause string) problem {
		return lost(v1alpha1.ReasonInvalidNodeImage, "cannot start, because %s is not a node image for its machine: %s; set template.pod.image to a kindest/node image", t.Pod.Image, cause)
	}
	state := containerState(pod)
	end, disruption := state.Terminated, condition(pod, corev1.DisruptionTarget)
	over := pod.Status.Phase == corev1.PodFailed || pod.Status.Phase == corev1.PodSucceeded
	_, memory := topology.PodNodeSize(t)
	switch {
	case pod.Status.Reason == "OutOfmemory":
		return lost(v1alpha1.ReasonNodeOutOfMemory, "does not fit on node %s: %s; free memory there, or lower template.memory, which is %s", pod.Spec.NodeName, quote(pod.Status.Message), &memory)
	case over && pod.Status.Reason != "":
		return lost(v1alpha1.ReasonNodeLost, "was stopped on node %s: %s: %s", pod.Spec.NodeName, quote(pod.Status.Reason), quote(pod.Status.Message))
	case disruption.Status == corev1.ConditionTrue && (over || pod.DeletionTimestamp != nil):
		return lost(v1alpha1.ReasonNodeLost, "was evicted from node %s: %s: %s", pod.Spec.NodeName, quote(disruption.Reason), quote(disruption.Message))
	case pod.DeletionTimestamp != nil:
		return lost(v1alpha1.ReasonNodeLost, "was deleted")
	case end != nil && end.Reason == "OOMKilled" && end.ExitCode == exitKilled:
		// containerd also gives this reason if only one of the guest's pods was killed, however long ago.
		return lost(v1alpha1.ReasonNodeOutOfMemory, "was killed for lack of memory: raise template.memory, which is %s", &memory)
	case state.Waiting != nil && (state.Waiting.Reason == "InvalidImageName" || cannotExecute.MatchString(state.Waiting.Message)):
		return notNodeImage(quote(state.Waiting.Message))
	case end != nil && (slices.Contains([]int32{podjob.ExitNotNodeImage, 126, 127}, end.ExitCode) || cannotExecute.MatchString(lastLines(end.Message))):
		return notNodeImage(cmp.Or(lastLines(end.Message), fmt.Sprintf("exit code %d", end.ExitCode)))
	case end != nil:
		return lost(v1alpha1.ReasonNodeLost, "exited with code %d on node %s: %s", end.ExitCode, pod.Spec.NodeName, cmp.Or(lastLines(end.Message), quote(end.Reason)))
	case over:
		return lost(v1alpha1.ReasonNodeLost, "ended in phase %s on node %s", pod.Status.Phase, pod.Spec.NodeName)
	}
	return problem{}
}

// stuck finds the problems that can end without a new pod.
func stuck(pod *corev1.Pod, now time.Time) problem {
	blocked := func(format string, args ...any) problem {
		return problem{reason: v1alpha1.ReasonRunBlocked, message: fmt.Sprintf(format, args...)}
	}
	lacks := func(kind corev1.PodConditionType, grace time.Duration) bool {
		c := condition(pod, kind)
		return c.Status == corev1.ConditionFalse && now.Sub(cmp.Or(c.LastTransitionTime, pod.CreationTimestamp).Time) >= grace
	}
	waiting := containerState(pod).Waiting
	switch {
	case lacks(corev1.PodScheduled, follow.StartGrace):
		return blocked("cannot be scheduled: %s; check template.memory, vmNodeSelector and vmTolerations", quote(condition(pod, corev1.PodScheduled).Message))
	case waiting != nil && strings.Contains(waiting.Reason, "Image"):
		return blocked("cannot pull its image: %s; check template.pod.image and template.pullSecretRef", quote(cmp.Or(waiting.Message, waiting.Reason)))
	case waiting != nil && strings.HasSuffix(waiting.Reason, "Error"):
		return blocked("cannot start: %s: %s", quote(waiting.Reason), quote(waiting.Message))
	case lacks(corev1.PodReadyToStartContainers, sandboxGrace):
		return blocked("is still pulling its image or has no network on node %s; see kubectl events -n %s --for pod/%s", pod.Spec.NodeName, pod.Namespace, pod.Name)
	case condition(pod, corev1.PodReady).Status == corev1.ConditionFalse && condition(pod, corev1.ContainersReady).Status == corev1.ConditionTrue && len(pod.Spec.ReadinessGates) == 0:
		// The node lifecycle controller clears only Ready.
		return blocked("is on node %s, which is not ready", pod.Spec.NodeName)
	}
	return problem{}
}

// containerState ignores the sidecars that admission may have added.
func containerState(pod *corev1.Pod) corev1.ContainerState {
	for _, status := range pod.Status.ContainerStatuses {
		if status.Name == podjob.Container {
			return status.State
		}
	}
	return corev1.ContainerState{}
}

func condition(pod *corev1.Pod, kind corev1.PodConditionType) corev1.PodCondition {
	for _, c := range pod.Status.Conditions {
		if c.Type == kind {
			return c
		}
	}
	return corev1.PodCondition{}
}

// lastLines returns the end of a termination message, which may be the node's console.
func lastLines(message string) string {
	lines := strings.FieldsFunc(printable.Text(message), func(r rune) bool { return r == '\n' })
	return quote(strings.Join(lines[max(0, len(lines)-4):], "; "))
}

func quote(text string) string {
	return strings.TrimRight(v1alpha1.Truncate(runs.Redact(printable.Line(text)), maxQuote), ". ")
}
