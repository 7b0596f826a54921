package index

import (
	"context"
	"fmt"

	"k8s.io/client-go/tools/cache"

	"opdev.io/guestcluster/internal/base/managedfields"
	instanceinformer "opdev.io/guestcluster/pkg/client/injection/informers/guestcluster/v1alpha1/clusterinstance"
	leaseinformer "opdev.io/guestcluster/pkg/client/injection/informers/guestcluster/v1alpha1/clusterlease"
)

// TrimInformers makes the caches of instances and leases forget who wrote which
// field, much of each object. Updates without that leave the server's as it is.
// Call it before the informers start.
func TrimInformers(ctx context.Context) error {
	for _, informer := range []cache.SharedIndexInformer{instanceinformer.Get(ctx).Informer(), leaseinformer.Get(ctx).Informer()} {
		if err := informer.SetTransform(WithoutManagedFields); err != nil {
			return fmt.Errorf("trim informers: %w", err)
		}
	}
	return nil
}

// WithoutManagedFields is the transform of TrimInformers.
func WithoutManagedFields(obj any) (any, error) {
	return managedfields.Drop(obj)
}
