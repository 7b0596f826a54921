package podstate

import (
	"time"

	corev1 "k8s.io/api/core/v1"
)

// KillTime is how long after its grace period a pod may take to disappear.
const KillTime = 10 * time.Second

// Overdue names the node of a deleted pod that should be gone, and says what to do. It is empty for any other pod.
//
// Kubernetes deletes the pods of an unreachable node, but they keep their phase until the kubelet returns or the Node
// is deleted. Their containers may still run meanwhile, so the advice is never to force the deletion of the pod.
func Overdue(pod *corev1.Pod, now time.Time) string {
	graceEnd := pod.DeletionTimestamp
	late := graceEnd != nil && now.Sub(graceEnd.Time) >= KillTime
	if !late || pod.Spec.NodeName == "" {
		return ""
	}
	return "still terminating on node " + pod.Spec.NodeName +
		": if that machine is down, start it, or make sure that it is off and only then delete its Node"
}

// FirstOverdue names the first pod that is Overdue and has not ended, with that text. It is empty if there is none.
func FirstOverdue(pods []corev1.Pod, now time.Time) string {
	for _, pod := range pods {
		ended := pod.Status.Phase == corev1.PodSucceeded || pod.Status.Phase == corev1.PodFailed
		why := Overdue(&pod, now)
		if why != "" && !ended {
			return "pod " + pod.Name + " is " + why
		}
	}
	return ""
}
