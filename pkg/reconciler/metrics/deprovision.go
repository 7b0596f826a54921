package metrics

import (
	"context"
	"errors"

	"go.opentelemetry.io/otel/metric"
	"k8s.io/apimachinery/pkg/labels"

	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/runs"
)

func (g *gauges) observeDeprovisioning(ctx context.Context, m metric.Meter) error {
	gauge, err := m.Int64ObservableGauge("guestcluster.deprovision.stuck.instances",
		metric.WithDescription("Instances whose deprovisioning has failed, is blocked or is overdue."))
	if err != nil {
		return err
	}
	return register(ctx, m, func(_ context.Context, o metric.Observer) error {
		pools, poolsErr := g.pools.List(labels.Everything())
		instances, instancesErr := g.instances.List(labels.Everything())
		counts, now := map[series]int64{}, g.clock.Now()
		for _, p := range pools {
			counts[series{namespace: p.Namespace, pool: p.Name}] = 0
		}
		for _, i := range instances {
			counts[series{namespace: i.Namespace, pool: poolOf(i)}] += one(plan.DeprovisionStuck(i, runs.Timeout(i.Spec.Provisioning), now))
		}
		for at, n := range counts {
			o.ObserveInt64(gauge, n, metric.WithAttributeSet(set(at.namespace, at.pool)))
		}
		return errors.Join(poolsErr, instancesErr)
	}, gauge)
}
