package metrics

import (
	"context"
	"errors"
	"sync"
	"time"

	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/cache"
	"k8s.io/utils/clock"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	instanceinformer "opdev.io/guestcluster/pkg/client/injection/informers/guestcluster/v1alpha1/clusterinstance"
	"opdev.io/guestcluster/pkg/reconciler/clocks"
)

const (
	leaseNamespaceLabel = "lease_namespace"
	// usageRetention is how long a series outlives its last instance. Namespaces of leases may be short-lived.
	usageRetention = time.Hour
)

// usage adds up the time that instances are leased or idle. The value of a series is the
// lease's namespace, or empty for idle time.
type usage struct {
	clock clock.PassiveClock
	leads func(types.NamespacedName) bool

	mu      sync.Mutex
	running map[types.NamespacedName]stretch
	totals  map[series]*total
}

// stretch is an instance's time that has not been added yet.
type stretch struct {
	series
	since time.Time
}

type total struct {
	seconds  float64
	lastUsed time.Time
	reported bool
}

// CountUsage registers the counters of leased and idle time until ctx ends. It counts the
// instances for which leads is true, so the sum over all replicas has each second once.
func CountUsage(ctx context.Context, leads func(types.NamespacedName) bool) error {
	m, u := otel.Meter(scope), newUsage(clocks.From(ctx), leads)
	leased, leasedErr := m.Float64ObservableCounter("guestcluster.leased", metric.WithUnit("s"),
		metric.WithDescription("Time that instances served leases, by the lease's namespace."))
	idle, idleErr := m.Float64ObservableCounter("guestcluster.idle", metric.WithUnit("s"),
		metric.WithDescription("Time that instances were Ready spares."))
	_, err := instanceinformer.Get(ctx).Informer().AddEventHandler(u)
	if err := errors.Join(leasedErr, idleErr, err); err != nil {
		return err
	}
	return register(ctx, m, func(_ context.Context, o metric.Observer) error {
		for at, seconds := range u.collect() {
			if at.value == "" {
				o.ObserveFloat64(idle, seconds, metric.WithAttributeSet(set(at.namespace, at.pool)))
			} else {
				o.ObserveFloat64(leased, seconds, metric.WithAttributeSet(set(at.namespace, at.pool, attribute.String(leaseNamespaceLabel, at.value))))
			}
		}
		return nil
	}, leased, idle)
}

func newUsage(c clock.PassiveClock, leads func(types.NamespacedName) bool) *usage {
	return &usage{clock: c, leads: leads, running: map[types.NamespacedName]stretch{}, totals: map[series]*total{}}
}

// OnAdd implements cache.ResourceEventHandler.
func (u *usage) OnAdd(obj any, _ bool) { u.change(obj, obj) }

// OnUpdate implements cache.ResourceEventHandler.
func (u *usage) OnUpdate(_, obj any) { u.change(obj, obj) }

// OnDelete implements cache.ResourceEventHandler.
func (u *usage) OnDelete(obj any) { u.change(obj, nil) }

// change ends the stretch of an object, and begins one if its new state counts.
func (u *usage) change(obj, state any) {
	name, err := cache.DeletionHandlingObjectToName(obj)
	if err != nil {
		return
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	key, now := name.AsNamespacedName(), u.clock.Now()
	u.settle(key, now)
	delete(u.running, key)
	switch i, ok := state.(*v1alpha1.ClusterInstance); {
	case !ok || i.Standalone() || i.DeletionTimestamp != nil || i.IsFailed():
	case i.Spec.ClaimRef != nil:
		u.running[key] = stretch{series{i.Namespace, poolOf(i), i.Spec.ClaimRef.LeaseNamespace}, now}
	case i.IsReady():
		u.running[key] = stretch{series{i.Namespace, poolOf(i), ""}, now}
	}
}

func (u *usage) settle(key types.NamespacedName, now time.Time) {
	s, ok := u.running[key]
	if !ok {
		return
	}
	u.running[key] = stretch{s.series, now}
	if !u.leads(key) {
		return
	}
	if u.totals[s.series] == nil {
		u.totals[s.series] = &total{}
	}
	t := u.totals[s.series]
	t.seconds, t.lastUsed = t.seconds+max(now.Sub(s.since), 0).Seconds(), now
}

// collect returns the seconds of each series. A new one is zero at first: Prometheus does not count a first sample as an increase.
func (u *usage) collect() map[series]float64 {
	u.mu.Lock()
	defer u.mu.Unlock()
	now, seconds := u.clock.Now(), map[series]float64{}
	for key := range u.running {
		u.settle(key, now)
	}
	for at, t := range u.totals {
		switch {
		case !t.reported:
			seconds[at], t.reported = 0, true
		case now.Sub(t.lastUsed) > usageRetention:
			delete(u.totals, at)
		default:
			seconds[at] = t.seconds
		}
	}
	return seconds
}
