package plan

import (
	"time"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// Heartbeat is what one controller process has observed of a lease's renewals.
// A heartbeat is lost when two live reads, a quarter of the timeout apart, show no
// renewal. The holder thus has that long to renew after an API outage.
type Heartbeat struct {
	// renewTime is only compared for equality: it comes from the holder's clock.
	renewTime time.Time
	// seen is when renewTime was first observed; missed is the time of the first of the two reads.
	seen, missed time.Time
}

// NeedsHeartbeat reports whether missing renewals would end the lease.
func NeedsHeartbeat(l *v1alpha1.ClusterLease) bool {
	return l.Spec.HeartbeatTimeout != nil && l.Wanted() && !l.Spec.HolderFailed && !l.Held()
}

// Observe restarts the timeout if the lease is new to this process or was renewed.
func (h Heartbeat) Observe(l *v1alpha1.ClusterLease, now time.Time) Heartbeat {
	var renewTime time.Time
	if l.Spec.RenewTime != nil {
		renewTime = l.Spec.RenewTime.Time
	}
	if h.seen.IsZero() || !renewTime.Equal(h.renewTime) || h.clockSetBack(now) {
		return Heartbeat{renewTime: renewTime, seen: now}
	}
	return h
}

// UntilRead is the time until the next live read is due.
func (h Heartbeat) UntilRead(l *v1alpha1.ClusterLease, now time.Time) time.Duration {
	timeout := l.Spec.HeartbeatTimeout.Duration.Duration
	switch {
	case h.clockSetBack(now):
		return 0
	case h.missed.IsZero():
		return h.seen.Add(timeout - timeout/4).Sub(now)
	}
	return h.missed.Add(timeout / 4).Sub(now)
}

// AfterRead accounts for a live read that was due; live is nil if it failed.
// A loss is reported once: if ending the lease fails, both reads are repeated.
func (h Heartbeat) AfterRead(live *v1alpha1.ClusterLease, now time.Time) (next Heartbeat, lost bool) {
	if live != nil {
		if next = h.Observe(live, now); next != h {
			return next, false
		}
		if h.missed.IsZero() {
			h.missed = now
			return h, false
		}
	}
	h.missed = time.Time{}
	return h, live != nil
}

func (h Heartbeat) clockSetBack(now time.Time) bool {
	return now.Before(h.seen) || now.Before(h.missed)
}

// specChanged reports whether the status must follow a new generation. Renewals
// also raise the generation, so with a heartbeat it counts only if mark changes the message.
func specChanged(l *v1alpha1.ClusterLease, mark func(*v1alpha1.ClusterLease)) bool {
	if l.Spec.HeartbeatTimeout == nil {
		return l.Status.ObservedGeneration != l.Generation
	}
	marked := l.DeepCopy()
	mark(marked)
	return marked.Status.BoundMessage() != l.Status.BoundMessage()
}
