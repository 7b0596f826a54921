package queue

import (
	"time"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

const (
	// interval is the time between two snapshots.
	interval = 5 * time.Second
	// deadlockAfter is how long a circle may last. It leaves time to delete spares, or to fail one of the leases.
	deadlockAfter = 3 * time.Minute
	// starvedAfter is how long a lease may be neglected in all. It exceeds the slowest provisioning, an hour's TTL and
	// a deletion together, so that emptying the budget of such leases once for a large one starves no other.
	starvedAfter = 75 * time.Minute
)

// wait is the outcome of one lease.
type wait struct {
	job string
	// took is the acquire timeout if the lease failed.
	took time.Duration
	// cutShort is set if its pool granted less than its TTL.
	failed, cutShort bool
}

// waitOf reads a lease that has stopped waiting.
func waitOf(job string, l *v1alpha1.ClusterLease) wait {
	if l.Status.BoundTime == nil {
		return wait{job: job, took: l.Spec.AcquireTimeout.Duration.Duration, failed: true}
	}
	w := wait{job: job, took: l.Status.BoundTime.Sub(l.CreationTimestamp.Time)}
	if asked, granted := l.Spec.TTL, l.Status.EffectiveTTL; asked != nil && granted != nil {
		w.cutShort = granted.Duration.Duration < asked.Duration.Duration
	}
	return w
}

// figures are the measurements of one or more days.
type figures struct {
	days  int
	waits []wait
	// These add up cores over the snapshots of the working hours. excess is what the clusters had beyond the budget.
	budget, used, idle, excess          int
	sparesDestroyed, deadlocks, starved int
	// finished counts the runs that got all their clusters. circles has the number of runs that failed for each circle.
	runs, finished int
	circles        []int
}

func (f *figures) add(other figures) {
	f.days += other.days
	f.waits = append(f.waits, other.waits...)
	f.budget += other.budget
	f.used += other.used
	f.idle += other.idle
	f.excess += other.excess
	f.sparesDestroyed += other.sparesDestroyed
	f.deadlocks += other.deadlocks
	f.starved += other.starved
	f.runs += other.runs
	f.finished += other.finished
	f.circles = append(f.circles, other.circles...)
}

// tally measures one day. Its maps are by lease.
type tally struct {
	figures
	opens     time.Time
	neglected map[string]time.Duration
	// inCircle has the time since which each member of the present circle has been in it.
	inCircle map[string]time.Time
	// deadlocked are the members of all counted circles.
	deadlocked map[string]bool
	// unresolved is set from a failure with Deadlock until a run that has a cluster gets another.
	unresolved bool
	// trial is nil for a drawn day.
	trial *trial
}

func newTally(opens time.Time) *tally {
	return &tally{figures: figures{days: 1}, opens: opens, neglected: map[string]time.Duration{}, deadlocked: map[string]bool{}}
}

func (t *tally) isOpen(now time.Time) bool {
	return !now.Before(t.opens) && now.Before(t.opens.Add(workingHours))
}

// see takes a snapshot to stand for one interval.
func (t *tally) see(s snapshot) {
	d := demandOf(s)
	if t.isOpen(s.now) {
		t.budget += s.budget
		t.used += s.cores()
		t.idle += d.idle()
		t.excess += max(s.cores()-s.budget, 0)
	}
	for _, name := range d.neglected() {
		if t.trial == nil && t.neglected[name] == starvedAfter {
			t.starved++
		}
		t.neglected[name] += interval
	}
	t.seeCircle(d.circle(), s.now)
}

// seeCircle counts one deadlock for a circle, although runs may join and leave it.
func (t *tally) seeCircle(members []lease, now time.Time) {
	since, counted := map[string]time.Time{}, false
	for _, l := range members {
		since[l.name] = now
		if earlier, found := t.inCircle[l.name]; found {
			since[l.name] = earlier
		}
		counted = counted || t.deadlocked[l.name]
	}
	t.inCircle = since
	for name, began := range since {
		if now.Sub(began) <= deadlockAfter {
			continue
		}
		if !counted {
			t.deadlocks++
		}
		t.deadlocked[name], counted = true, true
	}
}

// seeOutcome takes a lease that has stopped waiting. Further is set unless it is the first of its run.
func (t *tally) seeOutcome(l *v1alpha1.ClusterLease, further bool) {
	switch l.Status.BoundReason() {
	case v1alpha1.ReasonDeadlock:
		if !t.unresolved {
			t.circles = append(t.circles, 0)
		}
		t.circles[len(t.circles)-1]++
		t.unresolved = true
	case v1alpha1.ReasonAcquireTimeout:
		// The timeouts of trials are shorter or far longer than starvedAfter.
		if t.trial != nil && t.neglected[leaseOf(l).name] > l.Spec.AcquireTimeout.Duration.Duration/2 {
			t.starved++
		}
	default:
		t.unresolved = t.unresolved && !further
	}
}

// result counts a deadlock for a trial in which too few runs have finished.
func (t *tally) result() figures {
	f := t.figures
	if t.trial != nil && f.finished < t.trial.MustFinish {
		f.deadlocks++
	}
	return f
}

// seeInstance counts a cluster that is deleted before it has failed or served a lease. after is nil if the instance is gone.
func (t *tally) seeInstance(before, after *v1alpha1.ClusterInstance, now time.Time) {
	if before == nil || !t.isOpen(now) {
		return
	}
	unused := stageOf(before) == spare || stageOf(before) == provisioning
	deleted := after == nil || after.DeletionTimestamp != nil
	if unused && deleted {
		t.sparesDestroyed++
	}
}
