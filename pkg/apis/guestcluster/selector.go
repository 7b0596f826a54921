package guestcluster

// Labels by which a lease's poolSelector matches a pool, although the pool's metadata lacks them.
// A label that the pool's owner sets takes precedence.
const (
	// PoolTypeLabel is the pool's spec.type.
	PoolTypeLabel = GroupName + "/type"
	// PoolVersionLabel is the version of its clusters without a leading v, such as 4.22.14.
	PoolVersionLabel = GroupName + "/version"
	// PoolMinorVersionLabel is the first two numbers of that version, such as 4.22.
	PoolMinorVersionLabel = GroupName + "/minor-version"
	// PoolArchLabel is the architecture of its clusters, such as amd64.
	PoolArchLabel = GroupName + "/arch"
	// PoolDistributionLabel is the distribution of its clusters: openshift, okd or kubernetes.
	PoolDistributionLabel = GroupName + "/distribution"
)

// PoolLabelsAnnotation is on a pool's instance. It has the last labels that the pool had while the instance was current.
const PoolLabelsAnnotation = GroupName + "/pool-labels"
