package nodeaccess

import (
	"cmp"
	"context"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
)

const (
	// faultPatience is how long a helper may have a fault that the kubelet retries.
	faultPatience = 2 * time.Minute
	// slowPatience is for a node that is alive and reports no fault.
	slowPatience = 15 * time.Minute
)

// startup is what is known about a helper that has not answered yet.
type startup struct {
	pod *corev1.Pod
	// ready is the node's condition, and warning the pod's latest Event of that type.
	ready   corev1.NodeCondition
	warning string

	// faultSince is the wait at which the fault appeared, or zero.
	waited, faultSince time.Duration
}

// observe updates what the pod does not say. A failed request keeps the earlier answer.
func (c *Cluster) observe(ctx context.Context, s *startup) {
	var node corev1.Node
	if c.core.Get().Resource("nodes").Name(s.pod.Spec.NodeName).Do(ctx).Into(&node) == nil {
		s.ready = readiness(&node)
	}
	var events corev1.EventList
	err := c.core.Get().Namespace(helperNamespace).Resource("events").Param("fieldSelector", "type=Warning,involvedObject.name="+s.pod.Name).Do(ctx).Into(&events)
	if err == nil && len(events.Items) > 0 {
		s.warning = events.Items[len(events.Items)-1].Message
	}
}

func (s *startup) fault() string { return cmp.Or(complaint(s.pod), s.warning) }

func (s *startup) String() string {
	text := "the kubelet has accepted it, and has not started its container"
	switch {
	case s.fault() != "":
		text = s.fault()
	case s.pod.Status.Phase == corev1.PodRunning:
		text = "it is running, and a command in it has not ended"
	case s.pod.Status.StartTime == nil:
		text = "the kubelet has not reported on it"
	}
	switch s.ready.Status {
	case "":
		return text
	case corev1.ConditionTrue:
		return text + "; the node is Ready"
	}
	return text + "; the node is not Ready: " + s.ready.Message
}

// advance records the time since the pod was created, and returns an error if a longer wait is in vain.
func (s *startup) advance(waited time.Duration) error {
	s.waited = waited
	if s.fault() == "" {
		s.faultSince = 0
	} else {
		s.faultSince = cmp.Or(s.faultSince, waited)
	}
	lastingFault := s.faultSince > 0 && waited-s.faultSince >= faultPatience
	if lastingFault || s.ready.Status == corev1.ConditionUnknown || waited >= slowPatience {
		return s.failure()
	}
	return nil
}

func (s *startup) failure() error {
	return fmt.Errorf("the helper pod has not answered after %s: %s", s.waited.Round(time.Second), s)
}
