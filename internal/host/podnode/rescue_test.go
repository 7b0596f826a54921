package podnode

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"opdev.io/guestcluster/internal/host/podjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

var ownID = strings.Repeat("a", 64)

func nodeWith(id string, state corev1.ContainerState) *corev1.Pod {
	return &corev1.Pod{Spec: Spec(newJob(v1alpha1.PodTemplate{}), 0), Status: corev1.PodStatus{
		ContainerStatuses: []corev1.ContainerStatus{{Name: podjob.Container, ContainerID: id, State: state}},
	}}
}

var running = corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}

func TestOnlyARunningContainerIsRescued(t *testing.T) {
	for name, node := range map[string]*corev1.Pod{
		"it has no status":    {},
		"it has ended":        nodeWith("containerd://"+ownID, corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{}}),
		"it has no ID":        nodeWith("", running),
		"its ID is a pattern": nodeWith("containerd://*", running),
	} {
		if _, ok := RescueSpec(node); ok {
			t.Errorf("a container is rescued although %s", name)
		}
	}
}
