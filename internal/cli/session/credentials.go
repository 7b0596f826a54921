package session

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/base/kubeconfig"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

const kubeconfigRole = "guestcluster-lessee-kubeconfig"

// Credentials give access to a leased cluster. Only OpenShift has a password.
type Credentials struct {
	Kubeconfig, Password []byte
	// RoutersOnly is set if other pods reach the cluster's API only through its Route.
	RoutersOnly bool
}

func (s *Session) Credentials(ctx context.Context, lease *v1alpha1.ClusterLease) (Credentials, error) {
	ctx, cancel := context.WithTimeout(ctx, OutageLimit)
	defer cancel()
	var secret *corev1.Secret
	err := s.Retry(ctx, "get the kubeconfig of lease "+LeaseKey(lease), func(ctx context.Context) (err error) {
		secret, err = s.Core.Secrets(lease.Namespace).Get(ctx, lease.AccessSecretName(), metav1.GetOptions{})
		return err
	})
	switch {
	case apierrors.IsForbidden(err):
		return Credentials{}, fmt.Errorf("%w; ask an administrator for a RoleBinding to ClusterRole %s", err, kubeconfigRole)
	case err != nil:
		return Credentials{}, err
	}
	content, err := kubeconfig.OfLease(lease, secret)
	if err != nil {
		return Credentials{}, err
	}
	_, routersOnly := secret.Annotations[kubeconfig.RoutersOnlyAnnotation]
	return Credentials{content, secret.Data[guestcluster.KubeadminPasswordKey], routersOnly}, nil
}
