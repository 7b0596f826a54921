package broker_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

// poolEdits keep a pool from serving a new lease, or make its spares outdated.
var poolEdits = []string{
	`{"spec": {"template": {"pullSecretRef": {"name": "misspelt"}}}}`,
	`{"spec": {"template": {"pullSecretRef": {"name": "misspelt"}}}}`,
	`{"spec": {"template": {"trustedCARef": {"name": "misspelt"}}}}`,
	`{"spec": {"template": {"labels": {"revision": "2"}}}}`,
	`{"spec": {"paused": true}}`,
}

// randomCRCPool creates a pool with the label tier=small. It then either leases all its clusters or edits it.
func (w crcWorld) randomCRCPool(name string, random *rand.Rand, full bool) {
	spec := v1alpha1.ClusterPoolSpec{MaxConcurrent: 3}
	crcPool(random.Int32N(2))(&spec)
	spec.MaxSize, spec.MinSize, spec.UpdateStrategy = 1+random.Int32N(2), random.Int32N(2), strategies[random.IntN(2)]
	pool := &v1alpha1.ClusterPool{ObjectMeta: metav1.ObjectMeta{Name: name, Labels: map[string]string{"tier": "small"}}, Spec: spec}
	_, err := w.pools.Create(w.t.Context(), pool, metav1.CreateOptions{})
	w.succeeds(err)
	w.poolHas(name, max(spec.MinSize, spec.WarmSpares), 0)
	edit := poolEdits[random.IntN(len(poolEdits))]
	if full {
		for n := range spec.MaxSize {
			w.lease(fmt.Sprint(name, n), func(s *v1alpha1.ClusterLeaseSpec) { s.PoolRef.Name = name })
			w.phase(fmt.Sprint(name, n), v1alpha1.LeaseBound)
		}
		edit = "{}"
	}
	w.editPool(name, edit)
	w.t.Logf("pool %s: minSize %d, warmSpares %d, maxSize %d, %s, full %t, edit %s",
		name, spec.MinSize, spec.WarmSpares, spec.MaxSize, spec.UpdateStrategy, full, edit)
}

// waitingLeases returns the pool and the resourceVersion of each lease that waits.
func (w *world) waitingLeases() (states []string) {
	leases, err := w.leases.List(w.t.Context(), metav1.ListOptions{})
	w.succeeds(err)
	for _, l := range leases.Items {
		if isWaiting(l) {
			states = append(states, fmt.Sprint(l.Name, " in ", l.PoolName(), " at ", l.ResourceVersion, ": ", l.Status.BoundReason()))
		}
	}
	return states
}

// The verdict of a pool depends on its leases, and the choice of a lease on those verdicts. That must not form a loop.
// The observed minute follows the deletion of surplus spares. A circuit breaker may move a lease whenever it closes.
func TestAWaitingLeaseSettlesOnOnePool(t *testing.T) {
	t.Parallel()
	const seeds, fewestCompared = 24, 12
	var ran, compared atomic.Int32
	t.Cleanup(func() {
		// The flag -run may have selected only some of the seeds.
		if ran.Load() == seeds && compared.Load() < fewestCompared {
			t.Errorf("only %d seeds had a waiting lease and no failing pool, want %d", compared.Load(), fewestCompared)
		}
	})
	for seed := range uint64(seeds) {
		runInMemory(t, fmt.Sprint("seed ", seed), func(t *testing.T) {
			ran.Add(1)
			random, w := rand.New(rand.NewPCG(seed, 0)), runningCRC(t, nil)
			w.randomCRCPool("a", random, false)
			w.randomCRCPool("b", random, true)
			if random.IntN(3) == 0 {
				w.randomCRCPool("c", random, random.IntN(2) == 0)
			}
			for n := range 1 + random.IntN(2) {
				w.lease(fmt.Sprint(job, n), selecting("tier=small"))
			}
			time.Sleep(3*time.Minute + 30*time.Second)
			before := w.waitingLeases()
			time.Sleep(time.Minute)
			after := w.waitingLeases()
			pools, err := w.pools.List(t.Context(), metav1.ListOptions{})
			w.succeeds(err)
			failing := slices.ContainsFunc(pools.Items, func(p v1alpha1.ClusterPool) bool { return p.Status.ConsecutiveFailures > 0 })
			if !failing && len(before) > 0 {
				compared.Add(1)
			}
			if !failing && !slices.Equal(before, after) {
				t.Errorf("within a minute, the waiting leases changed from %q to %q", before, after)
			}
		})
	}
}

// A lease waits for a check if its hosts have had none yet, or if their last one is outdated.
func TestALeaseThatWaitsForABlockedCheckQuotesTheBlockage(t *testing.T) {
	t.Parallel()
	for seed := range uint64(12) {
		runInMemory(t, fmt.Sprint("seed ", seed), func(t *testing.T) {
			random, w := rand.New(rand.NewPCG(seed, 0)), newHostWorld(t, broker.NewLab(t), nil)
			hosts := tracedHosts[:1+random.IntN(len(tracedHosts))]
			checked := hosts[:random.IntN(len(hosts)+1)]
			set := w.start()
			if len(checked) > 0 {
				w.inventory(checked...)
			}
			for _, address := range checked {
				w.free(address)
			}
			w.rest(time.Minute)
			set.Stop()
			time.Sleep(time.Duration(25+random.IntN(1000)) * time.Hour)
			if len(checked) > 0 {
				w.list(hosts...)
			} else {
				w.inventory(hosts...)
			}
			run, resume := w.holdRun("check", func() { w.start() })
			t.Cleanup(w.deleteAll)
			setTask(t, w.namespace, run.Name, "Unknown", "ExceededResourceQuota", podQuota)
			w.hostPool(1, int32(1+random.IntN(len(hosts))))
			choices := []func(*v1alpha1.ClusterLeaseSpec){nil, selecting(guestcluster.PoolTypeLabel + "=host")}
			w.lease(job, choices[random.IntN(2)])
			w.reason(job, v1alpha1.ReasonWaitingForHosts, podQuota)
			resume()
			w.bound(job)
		})
	}
}
