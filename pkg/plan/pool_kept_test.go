package plan

import (
	"fmt"
	"slices"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"pgregory.net/rapid"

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

// The pool's plans are applied until it rests, and each new instance becomes Ready.
func TestAKeptGuestYieldsOnlyToLeasesThatNeedItsSlot(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		maxSize := rapid.Int32Range(1, 5).Draw(t, "maxSize")
		facts := supply(keeping(maxSize), inSlot(0, keptSince(time.Hour))).waiting(rapid.IntRange(0, 5).Draw(t, "leases"))
		facts.Spec.WarmSpares = rapid.Int32Range(0, maxSize).Draw(t, "spares")
		facts.Spec.MinSize = rapid.Int32Range(0, maxSize).Draw(t, "minSize")
		demand := facts.Pending
		for slot := range rapid.Int32Range(0, maxSize-1).Draw(t, "others") {
			other := inSlot(slot+1, rapid.SampledFrom([]func(*PoolInstance){ready, claimed, failed, deleting}).Draw(t, "state"))
			facts.Instances = append(facts.Instances, other)
			if other.Claimed {
				demand++
			}
		}
		for range 8 {
			next := Pool(facts, noon)
			facts.Instances = slices.DeleteFunc(facts.Instances, func(i PoolInstance) bool {
				return i.deleting() || slices.Contains(deletedNames(next), i.Name)
			})
			for _, slot := range next.Create {
				facts.Instances = append(facts.Instances, inSlot(slot, readySince(0)))
			}
		}
		stays := slices.ContainsFunc(facts.Instances, func(i PoolInstance) bool { return i.Kept })
		usable := slices.DeleteFunc(slices.Clone(facts.Instances), func(i PoolInstance) bool { return !i.Ready })
		served := len(usable) >= min(demand, int(maxSize))
		withinSize := len(facts.Instances) <= int(maxSize)
		if stays != (demand < int(maxSize)) || !served || !withinSize {
			t.Fatalf("%d leases have %+v", demand, facts.Instances)
		}
	})
}
