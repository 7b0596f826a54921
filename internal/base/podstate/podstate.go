// Package podstate reads from a pod's status what the cluster around it has done to it.
package podstate

import (
	"fmt"
	"regexp"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
)

// startGrace is how long a container may take before it counts as holding up the others.
const startGrace = 30 * time.Second

// These match the kubelet's messages in pkg/kubelet/eviction/helpers.go.
var (
	nodePressure = regexp.MustCompile(`^The node (was low on|had condition)`)
	diskLimit    = regexp.MustCompile(`Pod ephemeral local storage usage exceeds|exceeded its local ephemeral`)
)

// EvictedForNodePressure reports whether a message is that of an eviction from a node that ran short of something.
func EvictedForNodePressure(message string) bool { return nodePressure.MatchString(message) }

// ExceededDiskLimit reports whether a message is that of an eviction for a limit of ephemeral storage.
func ExceededDiskLimit(message string) bool { return diskLimit.MatchString(message) }

// ExceededOwnLimit reports whether a message is that of an eviction which would happen on any node.
func ExceededOwnLimit(message string) bool {
	return ExceededDiskLimit(message) || strings.Contains(message, "Usage of EmptyDir")
}

// Disruption returns how a pod was evicted or preempted. It is empty for a pod that exceeded its own limit.
func Disruption(pod *corev1.Pod) string {
	if ExceededOwnLimit(pod.Status.Message) {
		return ""
	}
	for _, c := range pod.Status.Conditions {
		if c.Type == corev1.DisruptionTarget && c.Status == corev1.ConditionTrue {
			return c.Reason + ": " + c.Message
		}
	}
	if pod.Status.Reason == "Evicted" || pod.Status.Reason == "Preempting" {
		return pod.Status.Reason + ": " + pod.Status.Message
	}
	return ""
}

// Holdup names a container that keeps a pod from its work, or is empty. That is an init container or a native sidecar
// before the others have started, and afterwards a container that is awaited. awaited may be nil.
func Holdup(pod *corev1.Pod, now time.Time, awaited func(container string) bool) string {
	kind, candidates := "container", pod.Status.ContainerStatuses
	for _, c := range pod.Status.Conditions {
		if c.Type == corev1.PodInitialized && c.Status == corev1.ConditionFalse {
			kind, candidates = "init container", pod.Status.InitContainerStatuses
			awaited = func(string) bool { return true }
		}
	}
	for _, c := range candidates {
		slow := c.State.Running != nil && now.Sub(c.State.Running.StartedAt.Time) >= startGrace
		hangs := !c.Ready && (slow || c.RestartCount > 0)
		if hangs && awaited != nil && awaited(c.Name) {
			return fmt.Sprintf("waits for %s %s, which is not ready; if a webhook injects it, exempt the pod", kind, c.Name)
		}
	}
	return ""
}
