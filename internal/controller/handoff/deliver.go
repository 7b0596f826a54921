package handoff

import (
	"crypto/sha256"
	"time"

	"k8s.io/apimachinery/pkg/util/cache"

	"opdev.io/guestcluster/internal/base/kubeconfig"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

const (
	keptFor   = time.Minute
	keptBytes = 32 << 10
)

// deliveries keeps a result from the first read of a bind, the binding's, until the second.
var deliveries = cache.NewExpiring()

// delivery has all that kubeconfig.Deliver depends on.
type delivery struct {
	published                  [sha256.Size]byte
	name, endpoint, serverName string
	external                   bool
}

// deliver is kubeconfig.Deliver, whose parsing and encoding would otherwise be a tenth of a bind's CPU time.
func deliver(i *v1alpha1.ClusterInstance, published []byte) ([]byte, error) {
	key := delivery{sha256.Sum256(published), i.DerivedName(), i.Status.APIEndpoint, i.TLSServerName(), i.Status.Exposure == v1alpha1.ExposureExternal}
	if kept, ok := deliveries.Get(key); ok {
		deliveries.Delete(key)
		return kept.([]byte), nil
	}
	delivered, err := kubeconfig.Deliver(i, published)
	if err == nil && len(delivered) <= keptBytes {
		deliveries.Set(key, delivered, keptFor)
	}
	return delivered, err
}
