package plan

import (
	"fmt"
	"slices"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func keptSince(age time.Duration) func(*PoolInstance) {
	return func(i *PoolInstance) { failedSince(age)(i); i.Kept = true }
}

func asKept(i *budgeted) {
	asFailed(i)
	i.Status.Conditions = append(i.Status.Conditions, metav1.Condition{Type: v1alpha1.ConditionKept, Status: metav1.ConditionTrue})
}

// keeping is a pool that keeps a failed guest for four hours, and wants to be full of spares.
func keeping(maxSize int32) func(*v1alpha1.ClusterPoolSpec) {
	return func(s *v1alpha1.ClusterPoolSpec) {
		s.MaxSize, s.WarmSpares = maxSize, maxSize
		s.Provisioning = &v1alpha1.Provisioning{KeepFailed: &v1alpha1.Duration{Duration: metav1.Duration{Duration: 4 * time.Hour}}}
	}
}

func deletedNames(p PoolPlan) (names []string) {
	for _, d := range p.Delete {
		names = append(names, d.Name)
	}
	return names
}

func TestWhenAKeptGuestIsDeleted(t *testing.T) {
	kept := inSlot(0, keptSince(2*time.Hour))
	blocking := kept
	blocking.BlocksLease = true
	rejected := func(i *PoolInstance) { ready(i); i.Stale, i.Rejected = true, true }
	for name, tt := range map[string]struct {
		facts   PoolFacts
		deleted string
	}{
		"not for a spare":                  {supply(keeping(1), kept), "[]"},
		"for a lease":                      {supply(keeping(2), kept, inSlot(1, claimed)).waiting(1), "[pool-0]"},
		"not if a slot is free":            {supply(keeping(2), kept).waiting(1), "[]"},
		"not if a slot will be free":       {supply(keeping(2), kept, inSlot(1, ready, deleting)).waiting(1), "[]"},
		"after another failed instance":    {supply(keeping(2), kept, inSlot(1, failed)).waiting(1), "[pool-1]"},
		"after a spare that is of no use":  {supply(keeping(2), kept, inSlot(1, rejected)).waiting(1), "[pool-1]"},
		"before an unreachable spare":      {supply(keeping(2), kept, inSlot(1, spared)).waiting(1), "[pool-0]"},
		"not for an unreachable spare":     {supply(keeping(2), kept, inSlot(1, spared)), "[]"},
		"not while the breaker is open":    {supply(keeping(1), kept).waiting(1).afterFailures(3, 0), "[]"},
		"for a lease that needs its hosts": {supply(keeping(2), blocking), "[pool-0]"},
		"after its time":                   {supply(keeping(2), inSlot(0, keptSince(4*time.Hour))), "[pool-0]"},
		"when the field is removed":        {supply(nil, kept), "[pool-0]"},
		"the later of two":                 {supply(keeping(2), inSlot(1, keptSince(3*time.Hour)), kept), "[pool-0]"},
		"and outdated spares are replaced": {supply(keeping(2), kept, inSlot(1, ready, stale)), "[pool-1]"},
	} {
		got := fmt.Sprint(deletedNames(Pool(tt.facts, noon)))
		if got != tt.deleted {
			t.Errorf("%s: deleted %s, want %s", name, got, tt.deleted)
		}
	}
}

// keepingPools returns each pool of that size that keeps a guest in its first slot.
func keepingPools(maxSize int32) []PoolFacts {
	mixes := [][]PoolInstance{{inSlot(0, keptSince(time.Hour))}}
	for n := 0; len(mixes[n]) < int(maxSize); n++ {
		for _, state := range []func(*PoolInstance){ready, claimed, failed, deleting} {
			mixes = append(mixes, append(slices.Clone(mixes[n]), inSlot(int32(len(mixes[n])), state)))
		}
	}
	var pools []PoolFacts
	for _, instances := range mixes {
		facts := supply(keeping(maxSize), instances...)
		for facts.Spec.WarmSpares = range maxSize + 1 {
			for facts.Spec.MinSize = range maxSize + 1 {
				pools = append(pools, facts)
			}
		}
	}
	return pools
}

// afterEightMinutes applies the pool's plan once a minute, and each new instance becomes Ready.
// The time must pass, because several failed instances open the circuit breaker, which delays the next attempt.
func afterEightMinutes(facts PoolFacts) []PoolInstance {
	facts.Instances = slices.Clone(facts.Instances)
	for minute := range 8 {
		passed := time.Duration(minute) * time.Minute
		next := Pool(facts, noon.Add(passed))
		facts.Status = next.Status
		facts.Instances = slices.DeleteFunc(facts.Instances, func(i PoolInstance) bool {
			return i.deleting() || slices.Contains(deletedNames(next), i.Name)
		})
		for _, slot := range next.Create {
			facts.Instances = append(facts.Instances, inSlot(slot, readySince(-passed)))
		}
	}
	return facts.Instances
}

func TestAKeptGuestYieldsOnlyToLeasesThatNeedItsSlot(t *testing.T) {
	for maxSize := 1; maxSize <= 5; maxSize++ {
		for _, facts := range keepingPools(int32(maxSize)) {
			leased := slices.DeleteFunc(slices.Clone(facts.Instances), PoolInstance.free)
			for pending := range 6 {
				demand, instances := len(leased)+pending, afterEightMinutes(facts.waiting(pending))
				stays := slices.ContainsFunc(instances, func(i PoolInstance) bool { return i.Kept })
				usable := slices.DeleteFunc(slices.Clone(instances), func(i PoolInstance) bool { return !i.Ready })
				served := len(usable) >= min(demand, maxSize)
				if stays != (demand < maxSize) || !served || len(instances) > maxSize {
					t.Fatalf("%d leases have %+v\nThe pool began as %+v", demand, instances, facts)
				}
			}
		}
	}
}
