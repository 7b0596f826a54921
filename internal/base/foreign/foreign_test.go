package foreign

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestIs(t *testing.T) {
	finalized := func(names ...string) metav1.ObjectMeta { return metav1.ObjectMeta{Finalizers: names} }
	written := func(manager, subresource string, finalizers ...string) metav1.ObjectMeta {
		return metav1.ObjectMeta{Finalizers: finalizers, ManagedFields: []metav1.ManagedFieldsEntry{{Manager: manager, Subresource: subresource}}}
	}
	pool := func(m metav1.ObjectMeta, t v1alpha1.ClusterType) metav1.Object {
		return &v1alpha1.ClusterPool{ObjectMeta: m, Spec: v1alpha1.ClusterPoolSpec{Type: t}}
	}
	instance := func(m metav1.ObjectMeta, t v1alpha1.ClusterType, pool *v1alpha1.OwnerPool) metav1.Object {
		return &v1alpha1.ClusterInstance{ObjectMeta: m, Spec: v1alpha1.ClusterInstanceSpec{Type: t, PoolRef: pool}}
	}
	lease := func(m metav1.ObjectMeta, instance *v1alpha1.ObjectReference) metav1.Object {
		return &v1alpha1.ClusterLease{ObjectMeta: m, Status: v1alpha1.ClusterLeaseStatus{InstanceRef: instance}}
	}
	labelled := written("manager", "status")
	labelled.Labels = map[string]string{guestcluster.ManagedByLabel: guestcluster.ManagedBy}
	const cleanup, release = "guestcluster.opdev.io/cleanup", "guestcluster.opdev.io/release"
	tests := map[string]struct {
		object metav1.Object
		want   bool
	}{
		"its instance":                             {instance(finalized(cleanup), "crc", &v1alpha1.OwnerPool{Name: "p"}), true},
		"its standalone instance":                  {instance(finalized(cleanup), "hcp", nil), true},
		"its instance with both finalizers":        {instance(finalized(cleanup, guestcluster.InstanceFinalizer), "crc", nil), true},
		"its pending lease":                        {lease(finalized(release), nil), true},
		"its bound lease with both finalizers":     {lease(finalized(release, guestcluster.LeaseFinalizer), &v1alpha1.ObjectReference{Name: "p-0"}), true},
		"its pool":                                 {pool(written("manager", "status"), "hcp"), true},
		"its pool with our finalizer":              {pool(written("manager", "status", guestcluster.PoolFinalizer), "crc"), true},
		"its bundle":                               {&v1alpha1.CRCBundle{ObjectMeta: written("manager", "status")}, true},
		"a new pool":                               {pool(written("kubectl-client-side-apply", ""), "crc"), false},
		"our pool":                                 {pool(written("controller", "status", guestcluster.PoolFinalizer), "crc"), false},
		"a pool of Argo CD":                        {pool(written("argocd-controller", "", "resources-finalizer.argocd.argoproj.io"), "crc"), false},
		"a pool that Velero restored":              {pool(written("velero-server", "status"), "crc"), false},
		"a lease of another kubebuilder project":   {lease(written("manager", ""), nil), false},
		"our bound lease with its finalizer":       {lease(finalized(release), &v1alpha1.ObjectReference{Name: "p-0", UID: "1"}), false},
		"our bound lease with its field manager":   {lease(written("manager", "status"), &v1alpha1.ObjectReference{Name: "p-0", UID: "1"}), false},
		"our pool's instance with its finalizer":   {instance(finalized(cleanup), "crc", &v1alpha1.OwnerPool{Name: "p", UID: "1"}), false},
		"an instance of a type that it lacks":      {instance(finalized(cleanup), "host", nil), false},
		"a pool of a type that it lacks":           {pool(written("manager", "status"), "custom"), false},
		"our bundle, after it wrote to the status": {&v1alpha1.CRCBundle{ObjectMeta: labelled}, false},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			if got := Is(tt.object); got != tt.want {
				t.Errorf("Is() = %v, want %v", got, tt.want)
			}
		})
	}
}
