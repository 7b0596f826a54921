//go:build integration && linux

package bind

import (
	"fmt"
	"testing"
	"time"
)

// The leases come one by one: in a burst the count depends on the machine's speed. So does that of pools.
func TestReconcilesPerBind(t *testing.T) {
	s := newStage(t, build(t, workingTree))
	s.growPools(pools)
	started := time.Now()
	s.start()
	s.served()
	s.quiet(settled)
	before := s.reconciles()
	for i := range pools {
		s.leases(fmt.Sprint("job", i), 1, func(int) string { return poolName(i) })
		s.quiet(200 * time.Millisecond)
	}
	s.quiet(settled)
	counts := s.reconciles().Since(before)
	t.Log(counts.Per(pools))
	// Each instance is probed once a minute, with one reconcile to start the probe and one for its result.
	probing := 2 * float64(time.Since(started)/time.Minute)
	for controller, limit := range map[string]float64{
		"lease.Reconciler":     4,           // created, claimed and Bound; the reservation if the claim overtakes it
		"instance.Reconciler":  2 + probing, // claimed; a late first probe
		"guestcluster-binding": 4,           // created; each write of the pool's status
	} {
		if each := counts[controller] / pools; each == 0 || each > limit {
			t.Errorf("%s has %.2f reconciles per bind, want at most %.0f", controller, each, limit)
		}
	}
}
