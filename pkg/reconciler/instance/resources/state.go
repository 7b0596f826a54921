package resources

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// StateSecret is the empty Secret in which provisioning leaves state for deprovisioning.
// It has no owner reference, because a foreground deletion would collect it before it is read.
func StateSecret(i *v1alpha1.ClusterInstance) *corev1.Secret {
	meta := i.ChildMeta(i.StateSecretName())
	meta.OwnerReferences = nil
	metav1.SetMetaDataAnnotation(&meta, guestcluster.OwnerInstanceAnnotation, ownerOf(i))
	return &corev1.Secret{ObjectMeta: meta, Type: corev1.SecretTypeOpaque}
}

func isStateSecret(i *v1alpha1.ClusterInstance, object metav1.Object) bool {
	return object.GetName() == i.StateSecretName() && metav1.GetControllerOf(object) == nil &&
		object.GetAnnotations()[guestcluster.OwnerInstanceAnnotation] == ownerOf(i)
}
