package metrics

import (
	"context"
	"fmt"

	"go.opentelemetry.io/otel/metric"
	"k8s.io/apimachinery/pkg/labels"
)

func (g *gauges) observeHolds(ctx context.Context, m metric.Meter) error {
	gauge, err := m.Int64ObservableGauge("guestcluster.held.leases",
		metric.WithDescription("Bound leases that keep their cluster after their holder's failure."))
	if err != nil {
		return err
	}
	return register(ctx, m, func(_ context.Context, o metric.Observer) error {
		pools, err := g.pools.List(labels.Everything())
		if err != nil {
			return fmt.Errorf("list pools: %w", err)
		}
		for _, p := range pools {
			var held int64
			for _, grant := range p.Status.HoldGrants {
				lease, err := g.leases.ClusterLeases(grant.LeaseNamespace).Get(grant.LeaseName)
				held += one(err == nil && lease.UID == grant.LeaseUID && lease.Held())
			}
			o.ObserveInt64(gauge, held, metric.WithAttributeSet(set(p.Namespace, p.Name)))
		}
		return nil
	}, gauge)
}
