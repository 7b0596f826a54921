// Package resources builds what a lease owns, as pure functions.
//
// It is not meant for import by other modules: only pkg/apis, pkg/client and pkg/lessee are.
package resources

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// leaseKind is the kind in the access Secret's owner reference.
const leaseKind = "ClusterLease"

// CopyForLease returns the Secret <lease>-access, with those keys of the source that a lessee may read. The kubeconfig
// in the source must already be the one for the lease.
func CopyForLease(lease *v1alpha1.ClusterLease, source *corev1.Secret) *corev1.Secret {
	isController := true
	data := map[string][]byte{}
	for _, key := range []string{guestcluster.KubeconfigKey, guestcluster.OCPVersionKey, guestcluster.KubeadminPasswordKey} {
		if value, ok := source.Data[key]; ok {
			data[key] = value
		}
	}
	return &corev1.Secret{
		Name: lease.AccessSecretName(), Namespace: lease.Namespace,
		Labels: map[string]string{guestcluster.ManagedByLabel: guestcluster.ManagedBy},
		OwnerReferences: []metav1.OwnerReference{{
			APIVersion: v1alpha1.SchemeGroupVersion.String(), Kind: leaseKind,
			Name: lease.Name, UID: lease.UID, Controller: &isController,
		}},
		Data: data,
	}
}

// OfLease says whether a Secret belongs to a lease of this name, of any UID.
func OfLease(secret *corev1.Secret, lease string) bool {
	owner := metav1.GetControllerOf(secret)
	return owner != nil && owner.Kind == leaseKind && owner.Name == lease && owner.APIVersion == v1alpha1.SchemeGroupVersion.String()
}
