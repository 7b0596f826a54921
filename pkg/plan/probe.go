package plan

import (
	"crypto/sha256"
	"encoding/binary"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

const (
	probeInterval     = time.Minute
	probeFastInterval = 5 * time.Second
	probeMisses       = 3
	// probeTrust is two intervals at least: what a leader remembers from an earlier term
	// says nothing of the guest now. It is no shorter before Ready, since probes
	// take longer then than the pause between them.
	probeTrust         = 2 * probeInterval
	unreachableTooLong = 10 * time.Minute
)

// ProbeFacts is what is known of the guest API of a provisioned instance.
type ProbeFacts struct {
	// Ready: the instance was Ready once. Claimed: it serves a lease.
	Ready, Claimed bool
	// Probed is when the last probe ended; zero if none did since the start.
	Probed time.Time
	// Awaited: the guest starts again; it is asked as often as one that was never Ready.
	Awaited bool
	// Good: it succeeded, and in full if the instance was not Ready yet or is Recovering.
	Good bool
	// Down: no machine stands behind the API, so the network is not to blame.
	Down bool
	// Degraded is true if it counts as unreachable for a cause other than its probes.
	Degraded bool
	// Misses is how many failed in a row.
	Misses int
	// Guests is how many are probed in all.
	Guests int
	// Ahead is SparesAhead. It matters only if the facts are Crowded.
	Ahead int
	// UnreachableSince is zero while the instance counts as reachable.
	UnreachableSince time.Time
	// Peers are the pool's provisioned instances, this one included, but for leased
	// ones that fail while others answer. Failing are unreachable.
	Peers, Failing int
}

// ProbeVerdict is what the probes say about an instance.
type ProbeVerdict int

const (
	// ProbeUndecided changes nothing.
	ProbeUndecided ProbeVerdict = iota
	// ProbeReachable makes it Ready.
	ProbeReachable
	// ProbeUnreachable keeps it from being handed out.
	ProbeUnreachable
	// ProbeHeld spares it: so many fail at once that the cause is elsewhere. One
	// that was never Ready is not worth sparing: its topology may never work.
	ProbeHeld
	// ProbeFailed ends it, so that the pool replaces it.
	ProbeFailed
)

// ProbePlan is a verdict and whether to probe now or After.
type ProbePlan struct {
	Verdict ProbeVerdict
	Now     bool
	After   time.Duration
}

// Probe decides. The controller treats the last three rows alike, and leaves the rest to health.Judge.
//
//	no probe in the last two intervals      undecided
//	last probe good                         reachable
//	fewer than 3 misses, not unreachable    undecided
//	unreachable below 10 minutes, claimed   unreachable
//	longer, over half of 2 or more fail     held, if it was Ready once and is not down
//	longer                                  failed
func Probe(f ProbeFacts, now time.Time) ProbePlan {
	interval := f.interval()
	if now.Sub(f.Probed) > max(probeTrust, 2*interval) {
		f.Probed = time.Time{}
	}
	plan := ProbePlan{Verdict: probeVerdict(f, now)}
	due := f.Probed.Add(interval).Sub(now)
	plan.Now = f.Probed.IsZero() || due <= 0
	plan.After = due
	if plan.Now {
		plan.After = min(interval, probeInterval)
	}
	return plan
}

// interval is the pause between two probes.
func (f ProbeFacts) interval() time.Duration {
	switch {
	case !f.Ready || f.Awaited:
		return probeFastInterval
	case !f.Good || !f.UnreachableSince.IsZero():
		return probeInterval
	case f.Claimed:
		return Upkeep(probeInterval, f.Guests)
	default:
		return min(Upkeep(probeInterval, f.Guests), max(probeInterval, time.Duration(f.Ahead)*pausePerSpareAhead))
	}
}

// Crowded reports whether so many guests are probed that they take turns.
func (f ProbeFacts) Crowded() bool { return Upkeep(probeInterval, f.Guests) > probeInterval }

// pausePerSpareAhead keeps the spares that are leased next at probeInterval. At up to five leases
// a minute in its pool, a spare's pause ends before half of those ahead of it are gone.
const pausePerSpareAhead = 6 * time.Second

// SparesAhead counts the instances of a pool that are leased before a spare. Those of another
// template do not count, because a lease may not accept them.
func SparesAhead(spare *v1alpha1.ClusterInstance, instances []*v1alpha1.ClusterInstance) (ahead int) {
	hash := spare.Annotations[guestcluster.TemplateHashAnnotation]
	for _, i := range instances {
		free := i.Spec.ClaimRef == nil && i.IsReady()
		if free && !IsStale(i, hash) && compareSpares(i, spare, hash) < 0 {
			ahead++
		}
	}
	return ahead
}

func probeVerdict(f ProbeFacts, now time.Time) ProbeVerdict {
	unreachable := !f.UnreachableSince.IsZero()
	switch {
	case f.Probed.IsZero():
		return ProbeUndecided
	case f.Good:
		return ProbeReachable
	case f.Misses == 0 || (f.Misses < probeMisses && (!unreachable || f.Degraded)):
		return ProbeUndecided
	case f.Claimed || !unreachable || now.Sub(f.UnreachableSince) < unreachableTooLong:
		return ProbeUnreachable
	case !f.Down && outage(f.Ready, f.Peers, f.Failing):
		return ProbeHeld
	}
	return ProbeFailed
}

// outage: over half of a pool fails, so the cause is not the instance. One that
// never was Ready may be.
func outage(ready bool, peers, failing int) bool {
	return ready && peers > 1 && 2*failing > peers
}

// degradedTooLong reports whether a spare that is unhealthy since some time is replaced.
func degradedTooLong(ready bool, since time.Time, peers, failing int, now time.Time) bool {
	return !since.IsZero() && now.Sub(since) >= unreachableTooLong && !outage(ready, peers, failing)
}

// upkeepPerSecond is how many healthy guests are looked after in a second, besides the
// spares that are leased next: each costs requests to the API server that leases wait for.
const upkeepPerSecond = 20

// Upkeep is the pause between two looks at such a guest: the usual one, or
// longer where so many take turns.
func Upkeep(usual time.Duration, guests int) time.Duration {
	return max(usual, time.Duration(guests)*time.Second/upkeepPerSecond)
}

// looksPerSecond is how many healthy instances or leases a new leader looks at in a
// second. All at once would hold up the leases that wait, then and each time
// that the looks are due again.
const looksPerSecond = 100

// Turn is how long one of size objects waits for its first look after a
// leader began; not at all when the clock was set back since.
func Turn(uid types.UID, size int, began, now time.Time) time.Duration {
	sum := sha256.Sum256([]byte(uid))
	place := float64(binary.BigEndian.Uint32(sum[:])) / (1 << 32) * float64(size)
	turn := time.Duration(place / looksPerSecond * float64(time.Second))
	if now.Before(began) {
		return 0
	}
	return began.Add(turn).Sub(now)
}
