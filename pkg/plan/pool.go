package plan

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/internal/base/health"
	"opdev.io/guestcluster/internal/base/plural"
	"opdev.io/guestcluster/internal/base/topology"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

const (
	// SurplusDelay is how long a pool keeps more spares than wanted.
	SurplusDelay = 2 * time.Minute
	// FailedRetention is how long a Failed instance stays readable while its slot is not wanted.
	FailedRetention = time.Hour
	// suspendedAfter is how long a spare can be unhealthy before it fails, unless an outage of its pool has suspended
	// its replacement.
	suspendedAfter = health.Patience + probeTrust
)

// PoolInstance is one object that occupies a slot of a pool.
type PoolInstance struct {
	Name            string
	UID             types.UID
	ResourceVersion string
	// Slot is the number in the object's name.
	Slot int32
	// Foreign objects occupy their slot but belong to another pool UID or to nobody.
	Foreign bool
	// Ready, Failed: as the object says.
	Ready, Failed bool
	// DeletionTime is when its deletion began; zero while it stays.
	DeletionTime time.Time
	// Claimed: has a claimRef. Named: is in a live lease's instanceRef.
	Claimed, Named bool
	// Stale: was made from another template.
	Stale bool
	// Irreplaceable is set on a stale or unhealthy spare if its deletion would not provide hosts for its replacement.
	Irreplaceable bool
	// Rejected is set on a stale spare that a waiting lease does not accept.
	Rejected bool
	// ReadyTime is when it first became Ready; Failure says why it never will be.
	ReadyTime time.Time
	Failure   *v1alpha1.FailureStatus
	// UnreachableSince is zero while its API counts as reachable.
	UnreachableSince time.Time
	// WaitingSince is zero unless it waits for hosts; WaitingFor says for which.
	WaitingSince time.Time
	WaitingFor   string
	// Blocked is its InstanceBlockage. NoStatusSince is zero once it has a condition.
	Blocked       string
	NoStatusSince time.Time
	// UnstartedSince is zero once its provisioning timeout applies.
	UnstartedSince time.Time
	// Kept is set if it has failed and still has its guest. BlocksLease is set if a lease waits for that guest's hosts.
	Kept, BlocksLease bool
}

func (i PoolInstance) deleting() bool { return !i.DeletionTime.IsZero() }

func (i PoolInstance) live() bool { return !i.Foreign && !i.deleting() && !i.Failed }

// neverWorked: it failed before it was Ready. The loss of a cluster that worked
// says nothing of the next one, and neither does a cordoned machine.
func (i PoolInstance) neverWorked() bool {
	failed := i.Failure != nil && i.Failure.Reason != string(v1alpha1.ReasonMachineCordoned)
	return failed && !i.Foreign && !i.wasReady()
}

func (i PoolInstance) wasReady() bool { return !i.ReadyTime.IsZero() }

// free instances serve nobody and nobody is about to claim them.
func (i PoolInstance) free() bool { return !i.Claimed && !i.Named }

func (i PoolInstance) unhealthySpare() bool {
	return i.live() && i.free() && i.wasReady() && !i.UnreachableSince.IsZero()
}

// PoolFacts is what a pool's supply is decided from.
type PoolFacts struct {
	Namespace string
	Spec      v1alpha1.ClusterPoolSpec
	Status    v1alpha1.ClusterPoolStatus
	Instances []PoolInstance
	// Pending counts leases that may use the pool, are not over and are in no claimRef.
	Pending int
	// Allowed says whether instances may be made in the namespace.
	Allowed v1alpha1.Verdict
	// Budget is the plan of the pool's namespace, and SizeInBudget the pool's entry in its Full.
	Budget       BudgetPlan
	SizeInBudget *int32
	// TooLarge says why the whole budget is too small for one instance; empty if it is not.
	TooLarge string
	// InputsUnusable is set while a Secret that each new instance needs is missing or invalid.
	InputsUnusable bool
}

// Deletion is one unclaimed instance to delete, guarded by UID and resourceVersion.
type Deletion struct {
	Name            string
	UID             types.UID
	ResourceVersion string
	Why             string
}

// PoolPlan is what to do for a pool.
type PoolPlan struct {
	// Create lists free slots, lowest first.
	Create []int32
	Delete []Deletion
	// Status has counts, breaker and surplus; conditions are in the verdicts.
	Status                              v1alpha1.ClusterPoolStatus
	Capacity, Allowed, Healthy, Current v1alpha1.Verdict
	// Schedules is empty for a pool that has none.
	Schedules v1alpha1.Verdict
	// LookAgain is when time alone changes the plan; zero means never.
	LookAgain time.Duration
}

// Pool decides a pool's supply: wanted = max(minSize, claimed + pending +
// warmSpares), capped by maxSize. A schedule may replace minSize and warmSpares.
//
//	paused or not allowed        | create nothing
//	paused                       | delete nothing but Failed objects after an hour
//	breaker open, pause not over | create nothing
//	breaker open, pause over     | one instance at a time
//	breaker open, new template   | closed
//	fewer live than wanted       | create in the lowest free slots, at most maxConcurrent provisioning
//	leases wait, suspended ones  | create as if the spares whose replacement is suspended were not there
//	no free slot, Failed objects | delete as many of them as slots are wanted
//	a failed guest is kept       | its slot is not for spares; delete it for a lease, or after keepFailed
//	none of those, suspended one | delete it for a lease, while nothing else provisions or goes
//	more work than wanted, 2 min | delete free ones: beyond maxSize, not Ready, stale, newest first
//	stale, rejected by a lease   | delete one, unless the lease gets an instance anyway
//	stale, never Ready           | delete at once: what it waits for may never come
//	no replacement can start     | Recreate withholds a Ready spare, and keeps it until spareMaxAge
//	stale or over-age spares     | Recreate: stale ones at once; else one at a time while nothing waits or is missing
//	waiting for hosts, 5 min     | delays no replacement or creation; deleted if not wanted
//	no hosts for a replacement   | keep the spare until spareMaxAge; likewise in a full pool with two stuck deletions
//	terminating, 2 min           | delays no deletion; after 30 min the pool is complete without its slot
//	blocked before a run, 30 min | create as if one such instance were not there
//	waiting for the budget       | delays no replacement; deleted at once if not wanted or paused
func Pool(f PoolFacts, now time.Time) PoolPlan {
	p := &poolPlanner{PoolFacts: f, now: now, deleting: map[string]bool{}}
	schedule := p.applySchedules()
	p.count()
	p.plan.Status.Schedule = schedule
	p.countWaiting()
	p.breaker()
	p.removeFailed()
	p.keepOne()
	p.followBudget()
	if f.Spec.Paused {
		p.plan.Status.SurplusSince = nil
	} else {
		p.replaceStale()
		p.scaleDown()
		p.relieveStalled()
	}
	if !f.Spec.Paused && f.Allowed.OK {
		p.scaleUp()
	}
	p.verdicts()
	p.reportBlockage()
	return p.plan
}

type poolPlanner struct {
	PoolFacts
	now      time.Time
	plan     PoolPlan
	deleting map[string]bool

	live, claimed, provisioning, available, suspended, wanted int
	// slots are those below maxSize that neither foreign objects nor stuck deletions occupy.
	slots, stuckDeletions int
	breakerOpen           bool
	// delay says why outdated spares are not replaced now.
	delay string
	// waiting and stalled have waited for hosts for hostWaitGrace and hostWaitStalled.
	waiting, stalled []PoolInstance
	// unfunded wait for the namespace's budget.
	unfunded []PoolInstance
	// kept is the failed instance whose guest stays, or nil.
	kept *PoolInstance
}

func (p *poolPlanner) count() {
	s := v1alpha1.ClusterPoolStatus{
		ConsecutiveFailures: p.Status.ConsecutiveFailures, LastFailure: p.Status.LastFailure, HoldGrants: p.Status.HoldGrants,
		SurplusSince: p.Status.SurplusSince, InputsHash: p.Status.InputsHash, Conditions: p.Status.Conditions, PendingLeases: int32(p.Pending),
	}
	p.slots = int(p.Spec.MaxSize)
	for _, i := range p.Instances {
		if i.Foreign {
			if i.Slot < p.Spec.MaxSize {
				p.slots--
			}
			continue
		}
		s.TotalInstances++
		switch {
		case i.deleting():
			s.TerminatingInstances++
			if p.stuckDeletion(i) {
				p.slots--
				p.stuckDeletions++
			}
		case i.Failed:
			s.FailedInstances++
		case !i.wasReady():
			s.ProvisioningInstances++
		}
		if !i.live() || p.stuckBeforeRun(i) {
			continue
		}
		p.live++
		if !i.wasReady() {
			p.provisioning++
		}
		if i.Claimed {
			s.LeasedInstances++
		}
		if i.Ready {
			s.ReadyInstances++
		}
		if p.isSuspended(i) {
			p.suspended++
		}
		if i.Ready && i.free() && !p.withheld(i) {
			s.AvailableInstances++
		}
	}
	p.claimed, p.available = int(s.LeasedInstances), int(s.AvailableInstances)
	p.wanted = min(max(int(p.Spec.MinSize), p.claimed+p.Pending+int(p.Spec.WarmSpares)), int(p.Spec.MaxSize))
	p.plan.Status = s
}

// isSuspended reports whether a spare has been unhealthy for so long that its replacement must have been suspended.
func (p *poolPlanner) isSuspended(i PoolInstance) bool {
	if !i.unhealthySpare() {
		return false
	}
	return p.lasted(i.UnreachableSince, suspendedAfter)
}

// unserved counts the leases that neither claimed an instance nor are about to.
func (p *poolPlanner) unserved() int {
	n := p.Pending
	for _, i := range p.Instances {
		if i.live() && i.Named && !i.Claimed {
			n--
		}
	}
	return n
}

// withheld instances are never handed out.
func (p *poolPlanner) withheld(i PoolInstance) bool {
	return i.Stale && p.Spec.UpdateStrategy == v1alpha1.UpdateRecreate
}

func (p *poolPlanner) removeFailed() {
	for _, i := range p.Instances {
		if i.Foreign || i.deleting() || !i.Failed || !i.free() {
			continue
		}
		if i.Kept {
			continue
		}
		age := p.now.Sub(i.Failure.Time.Time)
		if age >= FailedRetention {
			p.remove(i, "it failed an hour ago")
			continue
		}
		p.lookAgain(FailedRetention - age)
	}
}

// replaceStale deletes spares that are stale or over-age; scaleUp makes new ones.
func (p *poolPlanner) replaceStale() {
	p.delay = p.replacementDelay()
	calm := p.delay == ""
	for _, i := range p.Instances {
		if !i.live() || !i.free() {
			continue
		}
		overAge := p.overAge(i)
		switch {
		case p.withheld(i) && (p.canCreate() || overAge):
			p.remove(i, "its template is stale and updateStrategy is Recreate")
		case i.Rejected && p.canCreate() && p.unserved() > p.provisioning && p.live >= p.wanted && len(p.plan.Delete) == 0:
			p.remove(i, "its template is stale and a lease selects labels that it lacks")
		case i.Stale && !i.wasReady():
			p.remove(i, "its template is stale and it was never Ready")
		case calm && i.Stale && !overAge && p.whyKept(i) != "":
			p.delay = p.whyKept(i)
		case calm && (i.Stale || overAge) && i.wasReady():
			why := "its template is stale"
			if overAge {
				why = "it is older than spareMaxAge"
			}
			p.remove(i, why)
			calm, p.delay = false, ""
		}
	}
}

func (p *poolPlanner) overAge(i PoolInstance) bool {
	limit := topology.Of(p.Spec.Type).SpareMaxAge
	switch {
	case p.Spec.SpareMaxAge != nil:
		limit = p.Spec.SpareMaxAge.Duration.Duration
	case limit == 0:
		return false
	}
	if i.ReadyTime.IsZero() {
		return false
	}
	age := p.now.Sub(i.ReadyTime)
	if age < limit {
		p.lookAgain(limit - age)
	}
	return age >= limit
}

func (p *poolPlanner) scaleDown() {
	// What still provisions may fail: only what works makes a spare superfluous,
	// or a maxSize that was lowered.
	working, beyond := -p.wanted, -int(p.Spec.MaxSize)
	var idle []PoolInstance
	for _, i := range p.Instances {
		if !i.live() || p.deleting[i.Name] {
			continue
		}
		beyond++
		if !i.wasReady() {
			continue
		}
		working++
		if i.free() {
			idle = append(idle, i)
		}
	}
	if p.plan.Schedules.Reason == v1alpha1.ReasonInvalidSchedule {
		working = 0 // The schedule that has the typing error may want these spares.
	}
	excess := max(working, beyond)
	if excess <= 0 || len(idle) == 0 {
		p.plan.Status.SurplusSince = nil
		return
	}
	if since := p.plan.Status.SurplusSince; since == nil || since.After(p.now) {
		p.plan.Status.SurplusSince = ptrTime(p.now)
	}
	if left := SurplusDelay - p.now.Sub(p.plan.Status.SurplusSince.Time); left > 0 {
		p.lookAgain(left)
		return
	}
	slices.SortFunc(idle, p.surplusOrder)
	for _, i := range idle[:min(excess, len(idle))] {
		p.remove(i, "the pool has more spares than it needs")
	}
}

// surplusOrder puts first what should go first.
func (p *poolPlanner) surplusOrder(a, b PoolInstance) int {
	return cmp.Or(
		-compareBool(a.Slot >= p.Spec.MaxSize, b.Slot >= p.Spec.MaxSize),
		compareBool(a.Ready, b.Ready),
		-compareBool(a.Stale, b.Stale),
		b.ReadyTime.Compare(a.ReadyTime),
		cmp.Compare(b.Slot, a.Slot),
	)
}

func (p *poolPlanner) scaleUp() {
	need := p.wanted - p.live
	// A spare whose replacement is suspended serves no lease, so the waiting leases need further instances.
	if short := p.unserved() - p.available - p.provisioning; short > 0 {
		need += min(short, p.suspended)
	}
	room := int(max(p.Spec.MaxConcurrent, 1)) - p.progressing()
	if p.breakerOpen {
		room = min(room, 1-p.provisioning)
		if p.now.Before(p.plan.Status.NextAttemptTime.Time) {
			room = 0
		}
	}
	need = min(need, room)
	if need <= 0 {
		return
	}
	occupied := map[int32]bool{}
	for _, i := range p.Instances {
		occupied[i.Slot] = true
	}
	fits := min(need, p.freeSlots())
	for slot := int32(0); slot < p.Spec.MaxSize && len(p.plan.Create) < fits; slot++ {
		if !occupied[slot] {
			p.plan.Create = append(p.plan.Create, slot)
		}
	}
	p.vacate(need - len(p.plan.Create))
}

// vacate frees slots for new instances. It deletes the oldest Failed objects, or else one spare whose replacement is
// suspended. If the outage continues, that spare's successor fails and is the next to be deleted.
func (p *poolPlanner) vacate(slots int) {
	var failed, suspended []PoolInstance
	for _, i := range p.Instances {
		switch {
		case p.makesRoom(i):
			slots--
		case i.Foreign || i.deleting() || !i.free() || p.deleting[i.Name]:
		case i.Kept:
		case i.Failed:
			failed = append(failed, i)
		case p.isSuspended(i):
			suspended = append(suspended, i)
		}
	}
	slices.SortFunc(failed, func(a, b PoolInstance) int { return compareFailures(a.Failure, b.Failure) })
	for _, i := range failed[:max(min(slots, len(failed)), 0)] {
		p.remove(i, "it failed and its slot is needed")
	}
	if slots > len(failed) {
		p.yieldKept(len(suspended))
	}
	// A terminating instance is about to free a slot, however slow its teardown is.
	idle := p.provisioning == 0 && int(p.plan.Status.TerminatingInstances) == p.stuckDeletions
	calm := idle && len(p.plan.Create)+len(p.plan.Delete) == 0
	needed := slots > 0 && p.unserved() > p.available && len(suspended) > 0
	if calm && needed {
		p.remove(suspended[0], "it is unhealthy and a lease needs its slot")
	}
}

// makesRoom: a Failed object that is being deleted goes soon, unless it hangs.
func (p *poolPlanner) makesRoom(i PoolInstance) bool {
	if i.Foreign || !i.Failed {
		return false
	}
	if !i.deleting() {
		return p.deleting[i.Name]
	}
	return !p.lasted(i.DeletionTime, SurplusDelay)
}

func (p *poolPlanner) remove(i PoolInstance, why string) {
	if p.deleting[i.Name] {
		return
	}
	p.deleting[i.Name] = true
	p.plan.Delete = append(p.plan.Delete, Deletion{Name: i.Name, UID: i.UID, ResourceVersion: i.ResourceVersion, Why: why})
}

func (p *poolPlanner) verdicts() {
	p.plan.Allowed = p.Allowed
	if p.haltedByInputs() {
		p.delay = p.obstacle()
		p.plan.Allowed = v1alpha1.Verdict{Reason: v1alpha1.ReasonInvalidPullSecret, Message: p.delay}
	}
	p.plan.Capacity = p.capacity()
	p.plan.Healthy = v1alpha1.Verdict{OK: true, Reason: v1alpha1.ReasonProvisioningHealthy}
	if n := p.plan.Status.ConsecutiveFailures; n > 0 {
		p.plan.Healthy.Message = fmt.Sprintf("instances that failed in a row: %d; last: %s", n, FailureText(p.plan.Status.LastFailure))
	}
	if p.breakerOpen {
		p.plan.Healthy = v1alpha1.Verdict{Reason: v1alpha1.ReasonBreakerOpen, Message: fmt.Sprintf(
			"%s in a row failed; next attempt at %s; last: %s",
			plural.Count(p.plan.Status.ConsecutiveFailures, "instance", "instances"),
			p.plan.Status.NextAttemptTime.UTC().Format(time.RFC3339), FailureText(p.plan.Status.LastFailure))}
	}
	stale := 0
	for _, i := range p.Instances {
		if i.live() && i.Stale && !i.Claimed {
			stale++
		}
	}
	p.plan.Current = v1alpha1.Verdict{OK: true, Reason: v1alpha1.ReasonAllCurrent}
	if stale > 0 {
		p.plan.Current = v1alpha1.Verdict{Reason: v1alpha1.ReasonStaleInstances,
			Message: fmt.Sprintf("%s an older template; updateStrategy is %s",
				plural.Count(stale, "unclaimed instance has", "unclaimed instances have"), p.Spec.UpdateStrategy)}
		if p.delay != "" {
			p.plan.Current.Message += "; replacement waits because " + quote(p.delay)
		}
	}
	// Spares cannot be compared with an invalid template, or with invalid inputs such as an inventory's settings.
	others := []v1alpha1.Reason{v1alpha1.ReasonInvalidHostTemplate, v1alpha1.ReasonPipelineInvalid}
	invalid := templateIsUnusable(p.Allowed.Reason) || slices.Contains(others, p.Allowed.Reason)
	if invalid && stale == 0 {
		p.plan.Current = p.Allowed
	}
}

func (p *poolPlanner) capacity() v1alpha1.Verdict {
	waiting := p.unserved()
	switch {
	case p.TooLarge != "":
		return v1alpha1.Verdict{Reason: v1alpha1.ReasonBudgetTooSmall, Message: p.TooLarge}
	case len(p.unfunded) > 0:
		return v1alpha1.Verdict{Reason: v1alpha1.ReasonWaitingForBudget, Message: p.Budget.Waits[p.unfunded[0].UID]}
	case len(p.waiting) > 0:
		return v1alpha1.Verdict{Reason: v1alpha1.ReasonWaitingForHosts, Message: "instance " + p.waiting[0].Name + ": " + p.waiting[0].WaitingFor}
	case waiting > p.available && p.lacksHosts() && slices.ContainsFunc(p.Instances, func(i PoolInstance) bool { return i.live() && i.free() && p.withheld(i) }):
		return v1alpha1.Verdict{Reason: v1alpha1.ReasonWaitingForHosts, Message: p.Allowed.Message}
	case waiting > p.available+p.provisioning && p.freeSlots() == 0:
		message := plural.Count(waiting, "lease is", "leases are") +
			" pending and every slot is in use: wait for a release or raise maxSize"
		if slow := p.first(func(i PoolInstance) bool { return p.lasted(i.DeletionTime, SurplusDelay) }); slow != "" {
			message += "; " + slow + " is still terminating: see its condition Deleting"
		}
		unhealthy := p.first(PoolInstance.unhealthySpare)
		if unhealthy != "" {
			message += "; " + unhealthy + " is a spare that fails its health check: see its condition Ready"
		}
		return v1alpha1.Verdict{Reason: v1alpha1.ReasonAtCapacity, Message: message}
	case p.claimed+int(p.Spec.WarmSpares) > int(p.Spec.MaxSize):
		return v1alpha1.Verdict{Reason: v1alpha1.ReasonMaxSizeTooSmall, Message: fmt.Sprintf(
			"%d leased and %s need more than maxSize %d: raise maxSize or lower warmSpares",
			p.claimed, plural.Count(p.Spec.WarmSpares, "warm spare", "warm spares"), p.Spec.MaxSize)}
	}
	return v1alpha1.Verdict{OK: true, Reason: v1alpha1.ReasonCapacitySufficient}
}

// freeSlots is how many instances may be created. After maxSize was lowered,
// the pool's own objects beyond it still count against it.
func (p *poolPlanner) freeSlots() int {
	free := int(p.Spec.MaxSize)
	for _, i := range p.Instances {
		if i.Slot < p.Spec.MaxSize || !i.Foreign {
			free--
		}
	}
	return max(free, 0)
}

func (p *poolPlanner) lookAgain(after time.Duration) {
	if after > 0 && (p.plan.LookAgain == 0 || after < p.plan.LookAgain) {
		p.plan.LookAgain = after
	}
}
