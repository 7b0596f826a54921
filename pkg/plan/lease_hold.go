package plan

import (
	"fmt"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

const (
	defaultMaxHold = 4 * time.Hour
	defaultMaxHeld = 1
)

// HoldTerm is the period for which a failed holder's cluster is kept.
type HoldTerm struct {
	Since, Until metav1.Time
	// Limit names the pool's setting that shortened the term, if any.
	Limit string
}

// wantsHold reports whether the hold, and not the holder, ttl or heartbeat, decides when a lease ends.
func wantsHold(f LeaseFacts) bool {
	l := f.Lease
	failed := l.Held() || reportedFailure(f) || f.Holder == HolderFailed
	return failed && l.Spec.HoldOnFailure != nil && l.Status.Phase == v1alpha1.LeaseBound && !l.Spec.Release
}

// holdOnFailure decides the next step of a lease that wants a hold.
//
//	instance not ours         | InstanceLost
//	not held, not allowed     | HoldRefused
//	not held, maxTTL is over  | HoldRefused
//	not held                  | request a grant
//	term is over              | HoldExpired
//	term or spec changed      | retime
//	otherwise                 | keep
func holdOnFailure(f LeaseFacts, now time.Time) LeasePlan {
	l, term := f.Lease, holdTerm(f, now)
	p := LeasePlan{Step: LeaseKeep, Term: term, LookAgain: term.Until.Sub(now)}
	switch {
	case f.Instance != InstanceOurs:
		return lost(f)
	case !l.Held() && f.ExtensionRefusal != "":
		return RefuseHold(f.ExtensionRefusal)
	case !l.Held() && l.Status.HoldRefusal() != "":
		return RefuseHold(l.Status.HoldRefusal())
	case !l.Held() && p.LookAgain <= 0 && term.Limit == "maxTTL":
		return RefuseHold("the lease has reached the pool's lease.maxTTL")
	case !l.Held():
		p.Step = LeaseRequestHold
	case p.LookAgain <= 0:
		return LeasePlan{Step: LeaseEnd, Reason: v1alpha1.ReasonHoldExpired,
			Message: "the hold after the holder's failure ended at " + term.Until.UTC().Format(time.RFC3339)}
	case !term.Until.Equal(l.Status.HeldUntil), refusalChanged(f),
		specChanged(l, func(l *v1alpha1.ClusterLease) { l.MarkHeld(term.Since, term.Until, term.Limit) }):
		p.Step = LeaseRetime
	}
	return p
}

// holdTerm has whole seconds, as stored times do.
func holdTerm(f LeaseFacts, now time.Time) HoldTerm {
	l, since := f.Lease, now.Truncate(time.Second)
	if l.Status.HeldTime != nil {
		since = l.Status.HeldTime.Time
	}
	if l.Held() && f.Policy == nil {
		return HoldTerm{Since: metav1.NewTime(since), Until: *l.Status.HeldUntil}
	}
	maxHold := defaultMaxHold
	if f.Policy != nil && f.Policy.MaxHold != nil {
		maxHold = f.Policy.MaxHold.Duration.Duration
	}
	until, limit := since.Add(l.Spec.HoldOnFailure.Duration.Duration), ""
	if latest := since.Add(maxHold); latest.Before(until) {
		until, limit = latest, "maxHold"
	}
	if f.Policy != nil && f.Policy.MaxTTL != nil {
		if latest := l.Status.BoundTime.Add(f.Policy.MaxTTL.Duration.Duration); latest.Before(until) {
			until, limit = latest, "maxTTL"
		}
	}
	if l.Held() && f.ExtensionRefusal != "" && l.Status.HeldUntil.Time.Before(until) {
		until = l.Status.HeldUntil.Time
	}
	return HoldTerm{Since: metav1.NewTime(since), Until: metav1.NewTime(until.Truncate(time.Second)), Limit: limit}
}

// HoldsExhausted says why the pool cannot add to its grants. It is empty if the pool can.
func HoldsExhausted(pool *v1alpha1.ClusterPool) string {
	limit, grants := defaultMaxHeld, pool.Status.HoldGrants
	if policy := pool.Spec.Lease; policy != nil && policy.MaxHeld != nil {
		limit = int(*policy.MaxHeld)
	}
	if len(grants) < limit {
		return ""
	}
	if limit == 0 {
		return fmt.Sprintf("pool %s/%s allows no holds: ask its owner to raise lease.maxHeld", pool.Namespace, pool.Name)
	}
	var leases []string
	for _, g := range grants[:min(len(grants), 3)] {
		leases = append(leases, g.LeaseNamespace+"/"+g.LeaseName)
	}
	return fmt.Sprintf("pool %s/%s is at its lease.maxHeld of %d: ask its owner to raise that, or release a held lease, such as %s",
		pool.Namespace, pool.Name, limit, strings.Join(leases, ", "))
}

// RefuseHold ends a lease whose hold cannot be granted.
func RefuseHold(cause string) LeasePlan {
	return LeasePlan{Step: LeaseEnd, Reason: v1alpha1.ReasonHoldRefused, Message: "the holder failed, but the cluster is not held: " + cause}
}
