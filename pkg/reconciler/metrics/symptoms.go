package metrics

import (
	"context"
	"errors"
	"time"

	"go.opentelemetry.io/otel/metric"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"opdev.io/guestcluster/internal/base/leasereason"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	bundleinformer "opdev.io/guestcluster/pkg/client/injection/informers/guestcluster/v1alpha1/crcbundle"
)

// poolState is what the symptoms of a pool are computed from.
type poolState struct {
	*v1alpha1.ClusterPool
	instances []*v1alpha1.ClusterInstance
	// bundle is nil if the pool has none.
	bundle        *v1alpha1.CRCBundle
	refusedLeases int64
}

// symptoms are the gauges from which alerts tell whether a pool can serve, whatever the cause.
var symptoms = []struct {
	name, description string
	of                func(poolState) int64
}{
	{"guestcluster.pool.active", "1 if leases wait, or if the pool is not paused and is to keep instances.", poolState.active},
	{"guestcluster.pool.blocked", "1 while the pool's condition Ready is False for more than a normal wait.", poolState.blocked},
	{"guestcluster.pool.starting", "1 while the pool prepares its bundle, or provisions without having failed.", poolState.starting},
	{"guestcluster.pool.withheld.instances", "Spares that are withheld because they are unhealthy.", poolState.withheld},
	{"guestcluster.pool.refused.leases", "Pending leases that may not use the pool.", poolState.refused},
}

func (p poolState) active() int64 {
	size := p.Spec.MinSize + p.Spec.WarmSpares
	if p.Status.Schedule != nil {
		size = p.Status.Schedule.Current.MinSize + p.Status.Schedule.Current.WarmSpares
	}
	keepsInstances := size > 0 && !p.Spec.Paused
	wanted := keepsInstances || p.Status.PendingLeases > 0
	return one(wanted && p.DeletionTimestamp == nil)
}

// failing returns the reason of a condition that is False, and otherwise nothing.
func (p poolState) failing(condition string) v1alpha1.Reason {
	c := meta.FindStatusCondition(p.Status.Conditions, condition)
	if c == nil || c.Status != metav1.ConditionFalse {
		return ""
	}
	return v1alpha1.Reason(c.Reason)
}

func (p poolState) preparesBundle() bool {
	preparing := p.bundle != nil && p.bundle.ReadyReason() == v1alpha1.ReasonBundlePreparing
	return preparing && p.failing(v1alpha1.ConditionReady) == v1alpha1.ReasonBundleNotReady
}

func (p poolState) blocked() int64 {
	return one(p.failing(v1alpha1.ConditionReady) != "" && !p.preparesBundle())
}

func (p poolState) refused() int64 { return p.refusedLeases }

// starting cannot last, because a run that reaches its timeout is a failure.
func (p poolState) starting() int64 {
	provisions := p.count(func(i *v1alpha1.ClusterInstance) bool { return i.Status.Run != nil && i.Status.ReadyTime == nil }) > 0
	sound := provisions && p.Status.ConsecutiveFailures == 0
	return one(sound || p.preparesBundle())
}

func (p poolState) withheld() int64 {
	return p.count(func(i *v1alpha1.ClusterInstance) bool {
		spare := i.Status.ReadyTime != nil && i.Spec.ClaimRef == nil
		return spare && !i.IsReady()
	})
}

// count ignores failed and terminating instances.
func (p poolState) count(matches func(*v1alpha1.ClusterInstance) bool) (n int64) {
	for _, i := range p.instances {
		live := !i.IsFailed() && i.DeletionTimestamp == nil
		n += one(live && matches(i))
	}
	return n
}

func (g *gauges) observeSymptoms(ctx context.Context, m metric.Meter) error {
	deletion, err := m.Int64ObservableGauge("guestcluster.longest.deletion", metric.WithUnit("s"),
		metric.WithDescription("How long the oldest terminating instance has been terminating."))
	all := []metric.Observable{deletion}
	var ofPools []metric.Int64Observable
	for _, symptom := range symptoms {
		gauge, gaugeErr := m.Int64ObservableGauge(symptom.name, metric.WithDescription(symptom.description))
		all, ofPools, err = append(all, gauge), append(ofPools, gauge), errors.Join(err, gaugeErr)
	}
	if err != nil {
		return err
	}
	bundles := bundleinformer.Get(ctx).Lister()
	return register(ctx, m, func(_ context.Context, o metric.Observer) error {
		pools, poolsErr := g.pools.List(labels.Everything())
		instances, instancesErr := g.instances.List(labels.Everything())
		byPool := map[series][]*v1alpha1.ClusterInstance{}
		for _, i := range instances {
			at := series{namespace: i.Namespace, pool: poolOf(i)}
			byPool[at] = append(byPool[at], i)
		}
		for at, instances := range byPool {
			o.ObserveInt64(deletion, longestDeletion(instances, g.clock.Now()), metric.WithAttributeSet(set(at.namespace, at.pool)))
		}
		leases, leasesErr := g.leases.List(labels.Everything())
		refused := refusedLeases(leases)
		for _, p := range pools {
			at := series{namespace: p.Namespace, pool: p.Name}
			state := poolState{ClusterPool: p, instances: byPool[at], refusedLeases: refused[at]}
			state.bundle, _ = bundles.Get(p.Spec.Template.Bundle(p.Spec.Type))
			for n, symptom := range symptoms {
				o.ObserveInt64(ofPools[n], symptom.of(state), metric.WithAttributeSet(set(p.Namespace, p.Name)))
			}
		}
		return errors.Join(poolsErr, instancesErr, leasesErr)
	}, all...)
}

func refusedLeases(leases []*v1alpha1.ClusterLease) map[series]int64 {
	counts := map[series]int64{}
	for _, l := range leases {
		if l.Status.Phase == v1alpha1.LeasePending && leasereason.NoPool.Describes(l) {
			counts[series{namespace: l.PoolNamespace(), pool: l.PoolName()}]++
		}
	}
	return counts
}

func longestDeletion(instances []*v1alpha1.ClusterInstance, now time.Time) (seconds int64) {
	for _, i := range instances {
		if i.DeletionTimestamp != nil {
			seconds = max(seconds, int64(now.Sub(i.DeletionTimestamp.Time).Seconds()))
		}
	}
	return seconds
}
