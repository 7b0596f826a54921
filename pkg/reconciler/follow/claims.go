package follow

import (
	"cmp"
	"context"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
)

// claimGrace is how long a pod may wait for its PVC before a condition reports that.
const claimGrace = 30 * time.Second

// unboundClaim says which PVC an unscheduled pod waits for, and why. The controller has no permission to read PVCs, so
// it lists their Events, including Normal ones: a missing default StorageClass or provisioner causes no warning.
func (s *snapshot) unboundClaim(ctx context.Context, kube kubernetes.Interface) (string, error) {
	for _, pod := range s.pods {
		waits := pod.Spec.NodeName == "" && s.now.Sub(pod.CreationTimestamp.Time) >= claimGrace
		for _, volume := range pod.Spec.Volumes {
			if !waits || volume.PersistentVolumeClaim == nil {
				continue
			}
			name := volume.PersistentVolumeClaim.ClaimName
			events, err := kube.CoreV1().Events(pod.Namespace).List(ctx, metav1.ListOptions{
				FieldSelector: "involvedObject.kind=PersistentVolumeClaim,involvedObject.name=" + name,
			})
			if apierrors.IsForbidden(err) {
				return "", nil
			} else if err != nil {
				return "", fmt.Errorf("list the Events of PersistentVolumeClaim %s: %w", name, err)
			}
			if cause := claimCause(events.Items); cause != "" {
				return "PersistentVolumeClaim " + name + " is not bound: " + cause, nil
			}
		}
	}
	return "", nil
}

// claimCause prefers a warning to the Normal Events that kube-controller-manager repeats while it waits.
func claimCause(events []corev1.Event) string {
	s := snapshot{warnings: events}
	with := func(reason string) string { return s.newest(func(e corev1.Event) bool { return e.Reason == reason }) }
	if with("ProvisioningSucceeded") != "" {
		return ""
	}
	warning := s.newest(func(e corev1.Event) bool { return e.Type == corev1.EventTypeWarning })
	return cmp.Or(warning, with("FailedBinding"), with("ExternalProvisioning"))
}
