package capi

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	typedcorev1 "k8s.io/client-go/kubernetes/typed/core/v1"

	"opdev.io/guestcluster/internal/base/clusterapi"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	infrav1 "opdev.io/guestcluster/pkg/apis/infrastructure/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
)

// blockMove makes clusterctl move wait until the user, who has to copy the Hosts first, removes the annotation.
func blockMove(m *infrav1.SSHMachine) {
	metav1.SetMetaDataAnnotation(&m.ObjectMeta, clusterapi.BlockMoveAnnotation, "Copy the Hosts first: "+plan.MoveGuide)
}

// resume rebuilds the status of a moved or restored machine from the first Host that has its Node.
// It writes neither the Host nor the host, so both keep the claim of the original SSHMachine.
func (r *clusterAPI) resume(ctx context.Context, f plan.MachineFacts) (err error) {
	for _, h := range f.Named {
		err = r.withNodes(ctx, f, h, func(_ typedcorev1.CoreV1Interface, found, _ []corev1.Node) error {
			status, problem := f.Resume(h, found)
			if problem != nil {
				return problem
			}
			f.Machine.Status = status
			f.Machine.MarkReady(v1alpha1.ReasonProvisioned, "")
			blockMove(f.Machine)
			return nil
		})
		if err == nil {
			break
		}
	}
	return err
}
