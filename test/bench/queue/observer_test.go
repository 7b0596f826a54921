package queue

import (
	"context"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
	"opdev.io/guestcluster/test/internal/server"
)

// observer follows the API by watches of its own, and keeps the tally.
type observer struct {
	mu      sync.Mutex
	objects objects
	tally   *tally
	// awaited gets each lease, by name, when it stops waiting.
	awaited map[string]chan<- *v1alpha1.ClusterLease
}

func observe(ctx context.Context, s *server.Server, d day, opens time.Time) *observer {
	o := &observer{tally: newTally(opens), awaited: map[string]chan<- *v1alpha1.ClusterLease{}, objects: objects{
		pools:     map[types.UID]*v1alpha1.ClusterPool{},
		instances: map[types.UID]*v1alpha1.ClusterInstance{},
		leases:    map[types.UID]*v1alpha1.ClusterLease{},
	}}
	o.tally.trial = d.Trial
	api := s.Guest.GuestclusterV1alpha1()
	pools, instances, leases := api.ClusterPools(""), api.ClusterInstances(""), api.ClusterLeases("")
	go broker.Follow(ctx, pools.List, pools.Watch, o.see)
	go broker.Follow(ctx, instances.List, instances.Watch, o.see)
	go broker.Follow(ctx, leases.List, leases.Watch, o.see)
	go o.takeSnapshots(ctx, d.Class.Budget)
	return o
}

func (o *observer) see(object runtime.Object, gone bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	switch object := object.(type) {
	case *v1alpha1.ClusterPool:
		o.objects.pools[object.UID] = object
	case *v1alpha1.ClusterInstance:
		before := o.objects.instances[object.UID]
		if o.objects.instances[object.UID] = object; gone {
			delete(o.objects.instances, object.UID)
		}
		o.tally.seeInstance(before, o.objects.instances[object.UID], time.Now())
	case *v1alpha1.ClusterLease:
		if o.objects.leases[object.UID] = object; gone {
			delete(o.objects.leases, object.UID)
		}
		if run := o.awaited[object.Name]; run != nil && !isPending(object) {
			run <- object
			delete(o.awaited, object.Name)
		}
	}
}

func (o *observer) takeSnapshots(ctx context.Context, budget int) {
	// Runs and timers act on whole seconds. Half a second later, the controllers have answered.
	time.Sleep(time.Until(time.Now().Truncate(time.Second).Add(time.Second + time.Second/2)))
	for ; ctx.Err() == nil; time.Sleep(interval) {
		o.mu.Lock()
		o.tally.see(o.objects.snapshot(budget, time.Now()))
		o.mu.Unlock()
	}
}

// await must be called before the lease is created.
func (o *observer) await(name string) <-chan *v1alpha1.ClusterLease {
	o.mu.Lock()
	defer o.mu.Unlock()
	decided := make(chan *v1alpha1.ClusterLease, 1)
	o.awaited[name] = decided
	return decided
}

// record takes the lease for a job's request with the index n, when it has stopped waiting.
func (o *observer) record(j job, n int, l *v1alpha1.ClusterLease) wait {
	o.mu.Lock()
	defer o.mu.Unlock()
	w := waitOf(j.Name, l)
	o.tally.waits = append(o.tally.waits, w)
	o.tally.seeOutcome(l, n > 0)
	if n == 0 {
		o.tally.runs++
	}
	if n == len(j.Requests)-1 && !w.failed {
		o.tally.finished++
	}
	return w
}

func (o *observer) figures() figures {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.tally.result()
}
