package broker

import (
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// These times repeat the manual, and are not taken from the product.
const (
	// stuckTime is how long a lease waits for the slot of a terminating instance.
	stuckTime = 30 * time.Minute
	// yieldTime is how long a pool keeps its other degraded spares if the room of one has not helped.
	yieldTime = time.Hour
)

// shortage is what the leases of a pool lack. A spare fails to make room on the machines,
// and is deleted to free its slot or its hosts.
type shortage struct {
	pool types.UID
	room bool
}

// yield is an unhealthy spare that was destroyed for the leases that were waiting at some time.
type yield struct {
	spare  *v1alpha1.ClusterInstance
	at     time.Time
	leases []types.UID
}

// countYield records that a spare has given way, and notes a breach if that has cost a lease its second spare in vain.
func (a *Audit) countYield(spare *v1alpha1.ClusterInstance) {
	pool := a.pools[poolUID(spare)]
	lack := shortage{pool.UID, a.instances[spare.UID].DeletionTimestamp == nil}
	last, waiting := a.yields[lack], a.unservedBy(pool)
	a.yields[lack] = yield{spare, a.now, waiting}
	if a.Collected || a.ClockJumps {
		return
	}
	for _, lease := range last.leases {
		if slices.Contains(waiting, lease) && !a.maySucceed(last, lack) {
			a.breach("cause: lease %s costs spare %s at %s, after spare %s at %s", a.leases[lease].Name,
				spare.Name, a.now.Format(time.Stamp), last.spare.Name, last.at.Format(time.Stamp))
			return
		}
	}
}

// maySucceed reports whether a further spare may follow one that has given way to the same lease.
func (a *Audit) maySucceed(last yield, lack shortage) bool {
	for _, i := range a.everyInstance {
		helped := i.Status.ReadyTime != nil && i.Status.ReadyTime.Add(lag).After(last.at)
		if helped && poolUID(i) == lack.pool {
			return true
		}
	}
	if lack.room {
		restarted := slices.ContainsFunc(a.Starts, func(start time.Time) bool {
			return start.After(last.at) && start.Before(a.now)
		})
		return restarted || a.passed(last.at, limitOf(yieldTime))
	}
	if a.instances[last.spare.UID] != nil {
		return a.passed(last.at, limitOf(stuckTime))
	}
	// Its hosts may have gone to another pool, or have left the service after they answered.
	return last.spare.Spec.Template.Host != nil && !a.awaitsHost(last.at)
}

// awaitsHost reports whether a host that was released since some time has not been reached by its reset,
// or whether a host is free.
func (a *Audit) awaitsHost(since time.Time) bool {
	for _, h := range a.hosts {
		reset, requested := h.Spec.Reset, h.Status.ResetRequestTime
		free := h.Spec.ConsumerRef == nil && h.Status.Phase == v1alpha1.HostAvailable
		if free && !h.Spec.Drain {
			return true
		}
		if reset == nil || requested == nil {
			continue
		}
		unreached := reset.Failure == nil || reset.Failure.Reason == v1alpha1.ReasonHostUnreachable
		if unreached && requested.Add(lag).After(since) {
			return true
		}
	}
	return false
}
