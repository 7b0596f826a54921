package broker_test

import (
	"cmp"
	"context"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/test/internal/broker"
)

// hcpStories are what the controllers do for a hosted cluster in several writes.
var hcpStories = []story[hcpWorld]{
	{
		name:    "hcp provision",
		begin:   func(w hcpWorld) { w.pool(hcpPool(1, nil)) },
		missing: func(ctx context.Context, w hcpWorld) string { return w.lacksSpare(ctx) },
	},
	{
		name:    "hcp destroy",
		prepare: func(w hcpWorld) { w.pool(hcpPool(1, nil)); w.available(1) },
		begin: func(w hcpWorld) {
			if err := w.pools.Delete(w.t.Context(), poolName, metav1.DeleteOptions{}); err != nil {
				w.t.Fatal(err)
			}
		},
		missing: func(ctx context.Context, w hcpWorld) string { return w.lacksNothing(ctx) },
	},
}

// brief is a test whose namespaces have names that HyperShift can take.
type brief struct{ testing.TB }

// Name implements testing.TB.
func (b brief) Name() string { return "hcp" }

// lacksNothing wants pool, instance and hosted cluster gone.
func (w hcpWorld) lacksNothing(ctx context.Context) string {
	hosted, err := w.server.Dynamic.Resource(broker.HostedGVR).Namespace(w.namespace).List(ctx, metav1.ListOptions{})
	if err != nil {
		return err.Error()
	}
	if len(hosted.Items) > 0 {
		return "HostedCluster " + hosted.Items[0].GetName() + " is left"
	}
	if _, err := w.pools.Get(ctx, poolName, metav1.GetOptions{}); !apierrors.IsNotFound(err) {
		return "the pool still exists"
	}
	return cmp.Or(w.lacksTotal(ctx, 0), w.children(ctx, ""))
}
