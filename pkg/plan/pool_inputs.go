package plan

import (
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// ServesDespiteInputs reports whether a lease may bind an instance that Recreate withholds
// only because inputs such as the pull secret changed. The lease must predate the instance,
// so it never gets inputs that were replaced before it was created. Without this
// exception, inputs that change during every provisioning would starve the pool.
func ServesDespiteInputs(pool *v1alpha1.ClusterPool, i *v1alpha1.ClusterInstance, hash string, l *v1alpha1.ClusterLease) bool {
	return !l.CreationTimestamp.After(i.CreationTimestamp.Time) && Withheld(pool, i, hash) && sameTemplate(pool, i) && Accepts(l, i, hash)
}

// Withheld reports whether an instance would be Available if it were not stale.
func Withheld(pool *v1alpha1.ClusterPool, i *v1alpha1.ClusterInstance, hash string) bool {
	return !Available(pool, i, hash) && Available(pool, i, i.Annotations[guestcluster.TemplateHashAnnotation])
}
