package kubeadm

import (
	"errors"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"opdev.io/guestcluster/internal/base/yamllimit"
)

const (
	temporaryTaint = `{"key": "guestcluster.opdev.io/bootstrap", "effect": "NoSchedule"}`
	// drainSeconds covers a load balancer's health checks, a reload of the router and the expiry of the leaders' leases.
	drainSeconds = 20
)

// DrainOnShutdown changes the static pod of an API server so that, when stopped, it fails
// /readyz but keeps serving for a while. The template's own flags take precedence.
func DrainOnShutdown(staticPod []byte) ([]byte, error) {
	var pod corev1.Pod
	err := yamllimit.Unmarshal(staticPod, &pod)
	if errors.Is(err, yamllimit.ErrExceeded) {
		return nil, fmt.Errorf("the API server's manifest: %w", err)
	}
	if err != nil || len(pod.Spec.Containers) == 0 || len(pod.Spec.Containers[0].Command) == 0 {
		return nil, errors.New("the API server's manifest is not a Pod with a command")
	}
	server := &pod.Spec.Containers[0]
	// --shutdown-send-retry-after is left off: it has clients pause for five seconds.
	server.Command = append([]string{
		server.Command[0], fmt.Sprintf("--shutdown-delay-duration=%ds", drainSeconds), "--shutdown-watch-termination-grace-period=2s",
	}, server.Command[1:]...)
	pod.Spec.TerminationGracePeriodSeconds = new(int64(180))
	return yaml.Marshal(pod)
}
