package podnode

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"opdev.io/guestcluster/internal/base/podstate"
	"opdev.io/guestcluster/internal/base/printable"
	"opdev.io/guestcluster/internal/host/podjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/redact"
)

const (
	maxQuote = 500
	// exitKilled is the exit code after SIGKILL.
	exitKilled = 137
)

// cannotExecute matches what runc, crun and the kernel say of a command that the image lacks, or has for another architecture.
var cannotExecute = regexp.MustCompile(`exec format error|exec(utable file|:| container process).*(not found|[Nn]o such file)`)

// Lost returns why a pod will never run its node again, with a message that continues the pod's name. Otherwise both are empty.
func Lost(job *podjob.Job, pod *corev1.Pod) (v1alpha1.Reason, string) {
	notNodeImage := func(cause string) (v1alpha1.Reason, string) {
		return v1alpha1.ReasonInvalidNodeImage, fmt.Sprintf("cannot start, because %s is not a node image for its machine: %s; set template.pod.image to a kindest/node image", job.Template.Image, cause)
	}
	state := State(pod)
	end, disruption := state.Terminated, Condition(pod, corev1.DisruptionTarget)
	over := pod.Status.Phase == corev1.PodFailed || pod.Status.Phase == corev1.PodSucceeded
	switch {
	case pod.Status.Reason == "OutOfmemory":
		return v1alpha1.ReasonNodeOutOfMemory, fmt.Sprintf("does not fit on node %s: %s; free memory there, or lower template.memory, which is %s", pod.Spec.NodeName, Quote(pod.Status.Message), &job.Memory)
	case over && job.Template.DiskLimit != nil && podstate.ExceededDiskLimit(pod.Status.Message):
		return v1alpha1.ReasonNodeLost, fmt.Sprintf("was evicted from node %s: %s; raise template.pod.diskLimit", pod.Spec.NodeName, Quote(pod.Status.Message))
	case over && pod.Status.Reason != "":
		return v1alpha1.ReasonNodeLost, fmt.Sprintf("was stopped on node %s: %s: %s", pod.Spec.NodeName, Quote(pod.Status.Reason), Quote(pod.Status.Message))
	case disruption.Status == corev1.ConditionTrue && (over || pod.DeletionTimestamp != nil):
		return v1alpha1.ReasonNodeLost, fmt.Sprintf("was evicted from node %s: %s: %s", pod.Spec.NodeName, Quote(disruption.Reason), Quote(disruption.Message))
	case pod.DeletionTimestamp != nil:
		return v1alpha1.ReasonNodeLost, "was deleted"
	case end != nil && end.Reason == "OOMKilled" && end.ExitCode == exitKilled:
		// containerd also gives this reason if only one of the guest's pods was killed, however long ago.
		return v1alpha1.ReasonNodeOutOfMemory, fmt.Sprintf("was killed for lack of memory: raise template.memory, which is %s", &job.Memory)
	case state.Waiting != nil && (state.Waiting.Reason == "InvalidImageName" || cannotExecute.MatchString(state.Waiting.Message)):
		return notNodeImage(Quote(state.Waiting.Message))
	case end != nil && (slices.Contains([]int32{podjob.ExitNotNodeImage, 126, 127}, end.ExitCode) || cannotExecute.MatchString(lastLines(end.Message))):
		return notNodeImage(cmp.Or(lastLines(end.Message), fmt.Sprintf("exit code %d", end.ExitCode)))
	case end != nil:
		return v1alpha1.ReasonNodeLost, fmt.Sprintf("exited with code %d on node %s: %s", end.ExitCode, pod.Spec.NodeName, cmp.Or(lastLines(end.Message), Quote(end.Reason)))
	case over:
		return v1alpha1.ReasonNodeLost, fmt.Sprintf("ended in phase %s on node %s", pod.Status.Phase, pod.Spec.NodeName)
	}
	return "", ""
}

// State is that of the node's container. It ignores the sidecars that admission may have added.
func State(pod *corev1.Pod) corev1.ContainerState {
	for _, status := range pod.Status.ContainerStatuses {
		if status.Name == podjob.Container {
			return status.State
		}
	}
	return corev1.ContainerState{}
}

// Condition returns a condition of a pod, or the zero value.
func Condition(pod *corev1.Pod, kind corev1.PodConditionType) corev1.PodCondition {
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
	return Quote(strings.Join(lines[max(0, len(lines)-4):], "; "))
}

// Quote returns text from a pod's status as a redacted part of a sentence.
func Quote(text string) string {
	return strings.TrimRight(v1alpha1.Truncate(redact.Text(printable.Line(text)), maxQuote), ". ")
}
