package podstate

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func TestOnlyAnOverduePodBlamesItsNode(t *testing.T) {
	now := time.Now()
	for name, tt := range map[string]struct {
		change  func(*corev1.Pod)
		overdue bool
	}{
		"it is running":             {func(*corev1.Pod) {}, true},
		"it never started":          {func(p *corev1.Pod) { p.Status.Phase = corev1.PodPending }, true},
		"it is not deleted":         {func(p *corev1.Pod) { p.DeletionTimestamp = nil }, false},
		"its grace period ends now": {func(p *corev1.Pod) { p.DeletionTimestamp.Time = now }, false},
		"it has no node":            {func(p *corev1.Pod) { p.Spec.NodeName = "" }, false},
		"it has ended":              {func(p *corev1.Pod) { p.Status.Phase = corev1.PodFailed }, false},
	} {
		pod := corev1.Pod{Spec: corev1.PodSpec{NodeName: "a"}, Status: corev1.PodStatus{Phase: corev1.PodRunning}}
		pod.DeletionTimestamp = new(metav1.NewTime(now.Add(-KillTime)))
		tt.change(&pod)
		got := FirstOverdue([]corev1.Pod{{}, pod}, now)
		if (got != "") != tt.overdue {
			t.Errorf("%s: got %q", name, got)
		}
	}
}
