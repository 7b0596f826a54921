package lease

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/base/childmeta"
	"opdev.io/guestcluster/internal/controller/sizelimit"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/reconciler/lease/resources"
)

// loadMetadata reads the labels and annotations that the cache has omitted, for the access Secret.
func (r *Reconciler) loadMetadata(ctx context.Context, lease *v1alpha1.ClusterLease) error {
	if sizelimit.OriginalSize(lease) == 0 {
		return nil
	}
	live, err := r.Client.GuestclusterV1alpha1().ClusterLeases(lease.Namespace).Get(sizelimit.Whole(ctx), lease.Name, metav1.GetOptions{})
	if err != nil {
		return fmt.Errorf("read the lease's metadata: %w", err)
	}
	if live.UID != lease.UID {
		return fmt.Errorf("lease %s/%s was deleted and recreated", lease.Namespace, lease.Name)
	}
	lease.Labels, lease.Annotations = live.Labels, live.Annotations
	return nil
}

// accessSecret has the labels and annotations of the template and of the lease.
// The lease's win, since the Secret must pass the policies of its namespace.
func accessSecret(lease *v1alpha1.ClusterLease, instance *v1alpha1.ClusterInstance, source *corev1.Secret) *corev1.Secret {
	secret := resources.AccessSecret(lease, source)
	for key, value := range lease.Labels {
		if !childmeta.Reserved(key) {
			metav1.SetMetaDataLabel(&secret.ObjectMeta, key, value)
		}
	}
	for key, value := range lease.Annotations {
		if !childmeta.Reserved(key) {
			metav1.SetMetaDataAnnotation(&secret.ObjectMeta, key, value)
		}
	}
	secret.ObjectMeta = instance.Spec.Template.Children().Meta(secret.ObjectMeta)
	return secret
}
