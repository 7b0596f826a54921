package lessee

import (
	"math/rand/v2"
	"testing"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

type leaseStore map[string]*v1alpha1.ClusterLease

// acquire calls interleave before each request, as concurrent runs would act.
func (s leaseStore) acquire(task, pool string, interleave func()) (string, *Problem) {
	o := Order{Holder: Holder{Namespace: "ci", PipelineRun: "build", PipelineRunUID: "uid", PipelineTask: task}, Pool: pool}
	for {
		lease, _ := o.Find(func(name string) (*v1alpha1.ClusterLease, error) {
			interleave()
			return s[name], nil
		})
		if lease != nil {
			return lease.Name, o.Conflict(lease)
		}
		interleave()
		if lease = o.Lease(); s[lease.Name] == nil {
			s[lease.Name] = lease
		}
	}
}

func TestMatrixGetsOneLeasePerPoolInAnyOrder(t *testing.T) {
	for seed := range uint64(300) {
		random, store, names := rand.New(rand.NewPCG(seed, 0)), leaseStore{}, map[string]string{}
		var run func()
		run = func() {
			pool := string(rune('a' + random.IntN(3)))
			name, problem := store.acquire("acquire", pool, func() {
				if random.IntN(4) == 0 {
					run()
				}
			})
			if problem != nil || (names[pool] != "" && names[pool] != name) {
				t.Fatalf("seed %d: pool %s got lease %s after %q: %v", seed, pool, name, names[pool], problem)
			}
			names[pool] = name
		}
		for range 6 {
			run()
		}
		if len(store) != len(names) || store["run-uid"] == nil {
			t.Fatalf("seed %d: %d leases for %v", seed, len(store), names)
		}
	}
}

func TestMatrixBesideOtherTasks(t *testing.T) {
	store, alone := leaseStore{}, func() {}
	store.acquire("acquire", "a", alone)
	second, _ := store.acquire("acquire", "b", alone)
	if name, problem := store.acquire("other", "b", alone); name != second || problem != nil {
		t.Errorf("another task on a leased pool got %s, %v; want %s", name, problem, second)
	}
	if _, problem := store.acquire("other", "c", alone); problem == nil || problem.Reason != v1alpha1.ReasonLeaseConflict {
		t.Errorf("another task on another pool: %v, want a conflict", problem)
	}
	delete(store, "run-uid")
	if name, _ := store.acquire("acquire", "b", alone); name != second {
		t.Errorf("a retry after the first lease was deleted got %s, want %s", name, second)
	}
}
