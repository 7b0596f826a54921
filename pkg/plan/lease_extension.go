package plan

import (
	"fmt"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// ExtensionRefusal says why a lease that has an instance gets no more time with it. It is empty
// while the pool allows the lease's namespace. pool is nil if it does not exist.
func ExtensionRefusal(l *v1alpha1.ClusterLease, pool *v1alpha1.ClusterPool, namespaceLabels map[string]string) string {
	switch {
	case l.Namespace == l.PoolNamespace():
		return ""
	case pool == nil:
		return "pool " + l.PoolKey() + " no longer exists"
	case NamespaceAllowed(pool, l.Namespace, namespaceLabels).OK:
		return ""
	}
	return fmt.Sprintf("pool %s no longer allows namespace %s: ask its owner to select the namespace in spec.allowedNamespaces", l.PoolKey(), l.Namespace)
}

// grantedTTL is the effective ttl, which can only shrink while extensions are refused.
func grantedTTL(f LeaseFacts) *v1alpha1.Duration {
	ttl, granted := EffectiveTTL(f.Lease, f.Policy), f.Lease.Status.EffectiveTTL
	if f.ExtensionRefusal != "" && granted != nil && (ttl == nil || ttl.Duration.Duration > granted.Duration.Duration) {
		return granted
	}
	return ttl
}

// refusalChanged reports whether the lease's condition Extendable is outdated.
func refusalChanged(f LeaseFacts) bool {
	return f.ExtensionRefusal != f.Lease.Status.ExtensionRefusal()
}
