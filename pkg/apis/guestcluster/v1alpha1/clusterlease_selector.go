package v1alpha1

// ReasonNoMatchingPool means that a lease's poolSelector matches no pool that the lease may use.
const ReasonNoMatchingPool Reason = "NoMatchingPool"

// PoolSelector selects ClusterPools of one namespace by label. Without matchLabels and matchExpressions it selects all.
// Pools also match by guestcluster.opdev.io/type, /distribution, /version, /minor-version and /arch.
type PoolSelector struct {
	// Namespace of the ClusterPools; default is the lease's own.
	// +optional
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:Pattern=`^([a-z0-9]([-a-z0-9]*[a-z0-9])?)?$`
	Namespace string `json:"namespace,omitempty"`
	// MatchLabels must all be present.
	// +optional
	// +kubebuilder:validation:MaxProperties=16
	MatchLabels map[string]LabelValue `json:"matchLabels,omitempty"`
	// MatchExpressions must all match.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=16
	MatchExpressions []NamespaceRequirement `json:"matchExpressions,omitempty"`
}

// PoolName is the name of the lease's pool. It is empty while a lease with a poolSelector has none.
func (l *ClusterLease) PoolName() string {
	if l.Spec.PoolSelector != nil && l.Status.PoolRef != nil {
		return l.Status.PoolRef.Name
	}
	return l.Spec.PoolRef.Name
}

// MarkPool sets the pool of a lease with a poolSelector; an empty name means none.
// It changes nothing in a lease that names its pool.
func (l *ClusterLease) MarkPool(name string) {
	l.Status.PoolRef = nil
	if l.Spec.PoolSelector != nil && name != "" {
		l.Status.PoolRef = &PoolReference{Name: name, Namespace: l.PoolNamespace()}
	}
}
