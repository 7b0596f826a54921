package plan

import (
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// ServesDespiteInputs reports whether a lease may still get a stale instance that Recreate withholds or that is
// provisioning. Without this exception, a change during every provisioning would starve the pool.
//
// If inputs such as the pull secret changed, the lease must predate the instance, so it never gets inputs that were
// replaced before it was created. If only the template's labels or annotations changed, it must have waited for it.
func ServesDespiteInputs(pool *v1alpha1.ClusterPool, i *v1alpha1.ClusterInstance, hash string, l *v1alpha1.ClusterLease) bool {
	usable := Withheld(pool, i, hash) || progresses(pool, i)
	if !usable || !Accepts(l, i, hash) {
		return false
	}
	before := *pool
	before.Spec.Template.Labels, before.Spec.Template.Annotations = i.Spec.Template.Labels, i.Spec.Template.Annotations
	if !l.CreationTimestamp.After(i.CreationTimestamp.Time) {
		return sameTemplate(&before, i)
	}
	waited := i.Status.ReadyTime == nil || l.CreationTimestamp.Before(i.Status.ReadyTime)
	if !waited {
		return false
	}
	hashBefore, err := TemplateHash(&before)
	return err == nil && !IsStale(i, hashBefore)
}

// progresses reports whether an instance is on its way to Ready. One that is blocked, or that
// waits in a queue which the pool has left, may need the new labels or annotations.
func progresses(pool *v1alpha1.ClusterPool, i *v1alpha1.ClusterInstance) bool {
	otherQueue := pool.Spec.Template.Labels[guestcluster.QueueLabel] != i.Spec.Template.Labels[guestcluster.QueueLabel]
	blocked := InstanceBlockage(i, nil) != "" || (otherQueue && i.Status.ReadyReason() == v1alpha1.ReasonRunQueued)
	provisioning := i.Status.ReadyTime == nil && !i.IsFailed()
	return provisioning && !blocked
}

// Withheld reports whether an instance would be Available if it were not stale.
func Withheld(pool *v1alpha1.ClusterPool, i *v1alpha1.ClusterInstance, hash string) bool {
	return !Available(pool, i, hash) && Available(pool, i, i.Annotations[guestcluster.TemplateHashAnnotation])
}
