package plan

import (
	"slices"
	"strings"
	"time"

	"opdev.io/guestcluster/internal/base/leasereason"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// standing orders the leases of a pool before their priority does, because a budget lets some pass others.
type standing int8

const (
	servedNow standing = iota
	servedSoon
	unserved
)

// leaseOutcome is what a budget means for one lease.
type leaseOutcome struct {
	standing standing
	// shortage says why it has no room, and ahead who has.
	shortage, ahead string
}

// Knows reports whether the plan has shared a budget with a lease.
func (p QueuePlan) Knows(l *v1alpha1.ClusterLease) bool {
	_, known := p.outcomes[l.UID]
	return known
}

// Rank returns a lease as PairLeases must see it to follow the plan.
func (p QueuePlan) Rank(w WaitingLease) WaitingLease {
	result, known := p.outcomes[w.Lease.UID]
	if known {
		w.standing = result.standing
	} else if len(p.outcomes) > 0 {
		w.standing = unserved
	}
	return w
}

// WaitFor is the function of that name, and tells a lease that waits for the budget what is ahead of it.
func (p QueuePlan) WaitFor(pool *v1alpha1.ClusterPool, l *v1alpha1.ClusterLease, position, queued int) Wait {
	w, result := WaitFor(pool, position, queued), p.outcomes[l.UID]
	if leasereason.Capacity.Includes(w.Reason) && result.shortage != "" {
		// What is ahead follows the numbers, so that its changes are written as rarely as theirs.
		w.Reason, w.Message = v1alpha1.ReasonWaitingForBudget, joinClauses(result.shortage, queueNumbers(pool, position, queued), result.ahead)
	}
	return w
}

func joinClauses(clauses ...string) string {
	return strings.Join(slices.DeleteFunc(clauses, func(c string) bool { return c == "" }), "; ")
}

// nameFor names a lease as far as the readers of another may see it.
func nameFor(reader, l *v1alpha1.ClusterLease) string {
	switch {
	case isStandalone(l):
		return "a standalone instance"
	case l.Namespace != reader.Namespace:
		return "a lease of another namespace"
	}
	return "lease " + l.Namespace + "/" + l.Name
}

// awaitedEnd names the bound lease whose end gives a lease its room at the estimated start.
func (r *room) awaitedEnd(reader *v1alpha1.ClusterLease, start time.Duration) string {
	var last *v1alpha1.ClusterLease
	for _, end := range r.ends {
		own := hasRun(reader) && runOf(end.lease) == runOf(reader)
		if end.at != start || own {
			continue
		}
		if last == nil || compareLeaseAges(end.lease, last) < 0 {
			last = end.lease
		}
	}
	if last == nil {
		return ""
	}
	text := "it expects room by the end of " + nameFor(reader, last)
	expiry := last.Status.ExpiresAt
	switch {
	case start == never:
		return "it waits for a release: " + nameFor(reader, last) + " has no TTL"
	case expiry == nil:
		return text
	case last.Held():
		return text + ", which is held until " + expiry.UTC().Format(time.RFC3339)
	case last.Spec.HoldOnFailure != nil:
		return text + ", which expires at " + expiry.UTC().Format(time.RFC3339) + " unless it is held"
	default:
		return text + ", which expires at " + expiry.UTC().Format(time.RFC3339)
	}
}
