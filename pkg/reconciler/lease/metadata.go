package lease

import (
	"context"
	"fmt"
	"sync"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/base/childmeta"
	"opdev.io/guestcluster/internal/base/kubeconfig"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/internal/sizelimit"
	"opdev.io/guestcluster/pkg/reconciler/lease/resources"
)

// loading lets one lease be held with its whole metadata at a time. Its maps can take ten times its size.
var loading sync.Mutex

// deliver creates the access Secret, also with the labels and annotations that the cache has omitted.
func (r *Reconciler) deliver(ctx context.Context, lease *v1alpha1.ClusterLease, instance *v1alpha1.ClusterInstance, source *corev1.Secret) (*plan.Obstacle, error) {
	if err := r.checkFresh(ctx, lease); err != nil {
		return nil, err
	}
	if sizelimit.OriginalSize(lease) == 0 {
		return r.ensureSecret(ctx, lease, accessSecret(lease, instance, source))
	}
	loading.Lock()
	defer loading.Unlock()
	live, err := r.Client.GuestclusterV1alpha1().ClusterLeases(lease.Namespace).Get(sizelimit.Whole(ctx), lease.Name, metav1.GetOptions{})
	if err != nil {
		return nil, fmt.Errorf("read the lease's metadata: %w", err)
	}
	if live.UID != lease.UID {
		return nil, fmt.Errorf("lease %s/%s was deleted and recreated", lease.Namespace, lease.Name)
	}
	whole := *lease
	whole.Labels, whole.Annotations = live.Labels, live.Annotations
	return r.ensureSecret(ctx, lease, accessSecret(&whole, instance, source))
}

// accessSecret has the labels and annotations of the template and of the lease.
// The lease's win, since the Secret must pass the policies of its namespace.
func accessSecret(lease *v1alpha1.ClusterLease, instance *v1alpha1.ClusterInstance, source *corev1.Secret) *corev1.Secret {
	secret := resources.CopyForLease(lease, source)
	if plan.AdmitsOnlyRouters(instance) {
		secret.Annotations = map[string]string{kubeconfig.RoutersOnlyAnnotation: "true"}
	}
	return withMetadata(secret, lease, instance.Spec.Template.Children())
}

func withMetadata(secret *corev1.Secret, lease *v1alpha1.ClusterLease, template *v1alpha1.ChildTemplate) *corev1.Secret {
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
	secret.ObjectMeta = template.Meta(secret.ObjectMeta)
	return secret
}
