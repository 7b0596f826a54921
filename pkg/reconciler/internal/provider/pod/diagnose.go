package pod

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/base/podstate"
	"opdev.io/guestcluster/internal/host/podjob"
	"opdev.io/guestcluster/internal/host/podnode"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/reconciler/follow"
)

// sandboxGrace allows for a pull, because a kubelet may report the sandbox only afterwards.
const sandboxGrace = 3 * time.Minute

// problem is what is wrong with a node. The zero value is nothing.
type problem struct {
	reason  v1alpha1.Reason
	message string
	// lost is set if the node will never run again.
	lost bool
	// disrupted is set if it was lost to the management cluster, and not by a fault of its own.
	disrupted bool
}

// diagnose judges the pod of a node, which is nil if it does not exist.
func diagnose(i *v1alpha1.ClusterInstance, name string, pod *corev1.Pod, now time.Time) problem {
	found := problem{reason: v1alpha1.ReasonNodeLost, message: "was deleted", lost: true, disrupted: true}
	if pod != nil && metav1.IsControlledBy(pod, i) {
		deleted := pod.DeletionTimestamp != nil && !podstate.ExceededOwnLimit(pod.Status.Message)
		found.disrupted = deleted || podstate.Disruption(pod) != ""
		if found.reason, found.message = podnode.Lost(podjob.New(&i.Spec.Template), pod); found.reason == "" {
			found = stuck(pod, now)
		}
	}
	if found.reason != "" {
		found.message = "node pod " + name + " " + found.message
	}
	return found
}

// stuck finds the problems that can end without a new pod.
func stuck(pod *corev1.Pod, now time.Time) problem {
	blocked := func(format string, args ...any) problem {
		return problem{reason: v1alpha1.ReasonRunBlocked, message: fmt.Sprintf(format, args...)}
	}
	lacks := func(kind corev1.PodConditionType, grace time.Duration) bool {
		c := podnode.Condition(pod, kind)
		return c.Status == corev1.ConditionFalse && now.Sub(cmp.Or(c.LastTransitionTime, pod.CreationTimestamp).Time) >= grace
	}
	waiting, holdup := podnode.State(pod).Waiting, podstate.Holdup(pod, now, nil)
	switch {
	case holdup != "":
		return blocked("%s", holdup)
	case lacks(corev1.PodScheduled, follow.StartGrace):
		return blocked("cannot be scheduled: %s; check template.memory, vmNodeSelector and vmTolerations", podnode.Quote(podnode.Condition(pod, corev1.PodScheduled).Message))
	case waiting != nil && strings.Contains(waiting.Reason, "Image"):
		return blocked("cannot pull its image: %s; check template.pod.image and template.pullSecretRef", podnode.Quote(cmp.Or(waiting.Message, waiting.Reason)))
	case waiting != nil && strings.HasSuffix(waiting.Reason, "Error"):
		return blocked("cannot start: %s: %s", podnode.Quote(waiting.Reason), podnode.Quote(waiting.Message))
	case lacks(corev1.PodReadyToStartContainers, sandboxGrace):
		return blocked("is still pulling its image or has no network on node %s; see kubectl events -n %s --for pod/%s", pod.Spec.NodeName, pod.Namespace, pod.Name)
	case podnode.Condition(pod, corev1.PodReady).Status == corev1.ConditionFalse && podnode.Condition(pod, corev1.ContainersReady).Status == corev1.ConditionTrue && len(pod.Spec.ReadinessGates) == 0:
		// The node lifecycle controller clears only Ready.
		return blocked("is on node %s, which is not ready", pod.Spec.NodeName)
	}
	return problem{}
}
