package kubevirt

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func TestConditionsOfALauncherThatDoesNotRunTheGuest(t *testing.T) {
	unpulled := podIn(corev1.PodPending)
	unpulled.Status.ContainerStatuses = []corev1.ContainerStatus{{State: corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: "ImagePullBackOff"}}}}
	for _, row := range []struct {
		phase             string
		pod               *corev1.Pod
		condition, reason string
	}{
		{scheduling, unpulled, "Synchronized", "ImagePullBackOff"},
		{scheduled, podIn(corev1.PodRunning), "Ready", "GuestNotRunning"},
		{running, podIn(corev1.PodFailed), "Ready", "PodTerminating"},
	} {
		i := instanceIn(row.phase)
		i.Status = decideInstance(instanceFacts{instance: i, launcher: row.pod}, metav1.Now()).status
		if got := reason(i, row.condition); got != row.reason {
			t.Errorf("%s: %s is %q, want %s", row.phase, row.condition, got, row.reason)
		}
	}
}
