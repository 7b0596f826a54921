package nodeaccess

import (
	"fmt"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func TestHowLongAHelperMayTake(t *testing.T) {
	accepted := &corev1.Pod{Status: corev1.PodStatus{StartTime: &metav1.Time{}}}
	ready := corev1.NodeCondition{Status: corev1.ConditionTrue}
	for want, change := range map[string]func(s *startup, now time.Duration){
		"15m0s: the kubelet has not reported on it; the node is Ready": func(*startup, time.Duration) {},
		"15m0s: the kubelet has accepted it, and has not started its container; the node is not Ready: PLEG": func(s *startup, _ time.Duration) {
			s.pod, s.ready = accepted, corev1.NodeCondition{Status: corev1.ConditionFalse, Message: "PLEG"}
		},
		"5m0s: no such socket; the node is Ready": func(s *startup, now time.Duration) {
			if now >= 3*time.Minute {
				s.warning = "no such socket"
			}
		},
		"40s: the kubelet has not reported on it; the node is not Ready: silent": func(s *startup, now time.Duration) {
			if now >= 40*time.Second {
				s.ready = corev1.NodeCondition{Status: corev1.ConditionUnknown, Message: "silent"}
			}
		},
	} {
		s := &startup{pod: &corev1.Pod{}, ready: ready}
		var err error
		for now := time.Second; err == nil && now < time.Hour; now += time.Second {
			change(s, now)
			err = s.advance(now)
		}
		if want = "the helper pod has not answered after " + want; fmt.Sprint(err) != want {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

// The kubelet would evict a user's pod to fit the request of a critical one.
func TestOnlyAHelperWithoutARequestIsCritical(t *testing.T) {
	spec, ok := execSpec.fallback("Evicted")
	pod := spec.pod(Node{}, "pause", "id").Spec
	if !ok || pod.PriorityClassName != "system-node-critical" || len(pod.Containers[0].Resources.Requests) > 0 {
		t.Errorf("got %t and %+v", ok, pod)
	}
	for _, reason := range []string{"Evicted", "OutOfcpu", ""} {
		if _, again := spec.fallback(reason); again {
			t.Errorf("the reason %q is retried without end", reason)
		}
	}
}
