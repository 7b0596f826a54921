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
	probeTrust = 2 * probeInterval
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
)

// ProbePlan is a verdict and whether to probe now or After.
type ProbePlan struct {
	Verdict ProbeVerdict
	Now     bool
	After   time.Duration
}

// Probe decides whether a guest is reachable, and when to ask it next. health.Judge decides what follows.
//
//	no probe in the last two intervals      undecided
//	last probe good                         reachable
//	fewer than 3 misses, not unreachable    undecided
//	else                                    unreachable
func Probe(f ProbeFacts, now time.Time) ProbePlan {
	interval := f.interval()
	if now.Sub(f.Probed) > max(probeTrust, 2*interval) {
		f.Probed = time.Time{}
	}
	plan := ProbePlan{Verdict: probeVerdict(f)}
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

func probeVerdict(f ProbeFacts) ProbeVerdict {
	unreachable := !f.UnreachableSince.IsZero()
	switch {
	case f.Probed.IsZero():
		return ProbeUndecided
	case f.Good:
		return ProbeReachable
	case f.Misses == 0 || (f.Misses < probeMisses && (!unreachable || f.Degraded)):
		return ProbeUndecided
	}
	return ProbeUnreachable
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
// second. All at once would delay the leases that wait, then and each time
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
