package plan

import (
	"fmt"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// hostAsk is an instance that waits for one host, and the only lease that waits for its pool.
type hostAsk struct {
	pool     string
	age      time.Duration
	priority int32
	// next makes it the next lease of a run that started an hour ago. A spare has no lease.
	next, spare bool
}

func (a hostAsk) addTo(w *hostWorld, d HostDemand) {
	i := hostInstance(a.pool, 0)
	i.CreationTimestamp, i.Spec.PoolRef = *hostTime(a.age), &v1alpha1.OwnerPool{Name: a.pool, UID: "pool"}
	w.instances = append(w.instances, i)
	lease := func(age time.Duration) *v1alpha1.ClusterLease {
		return &v1alpha1.ClusterLease{ObjectMeta: metav1.ObjectMeta{Name: a.pool, CreationTimestamp: *hostTime(age)}}
	}
	waiting := WaitingLease{Lease: lease(a.age), Priority: a.priority}
	if a.next {
		waiting.first = lease(time.Hour)
	}
	if !a.spare {
		d.Waiting[a.pool] = []WaitingLease{waiting}
	}
}

func TestTheLastHostGoesToTheFirstLease(t *testing.T) {
	const young, old = time.Minute, starvationAge + time.Minute
	for name, asks := range map[string][]hostAsk{
		"a priority beats a next lease":        {{pool: "a", age: young, next: true}, {pool: "first", age: young, priority: 10}},
		"a priority beats an age":              {{pool: "a", age: 2 * old}, {pool: "first", age: old, priority: 10}},
		"a lease beats a spare":                {{pool: "a", age: 2 * old, spare: true}, {pool: "first", age: old}},
		"a young lease beats an old spare":     {{pool: "a", age: old, spare: true}, {pool: "first", age: young}},
		"an unreachable spare serves no lease": {{pool: "a", age: 2 * young}, {pool: "first", age: young, next: true}},
	} {
		w, demand := newHostWorld(2), HostDemand{Waiting: map[string][]WaitingLease{}}
		other := w.occupy(0, "other", 48*time.Hour)
		if asks[1].next {
			other.Spec.PoolRef = &v1alpha1.OwnerPool{Name: "first", UID: "pool"}
		}
		for _, ask := range asks {
			ask.addTo(w, demand)
		}
		got := demand.AllocateHosts(w.inventory, w.hosts, w.instances, hostNow).Grants
		if len(got) != 1 || got[0].Consumer.Name != "first" {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}

func TestAHostThatNeverAnsweredHidesNoDeadlock(t *testing.T) {
	w := newHostWorld(2)
	kept := w.occupy(0, "hub", time.Hour)
	leased(kept)

	w.hosts[1].Status.NodeInfo = nil
	template := kept.Spec.Template.Host
	f := CircleFacts{
		Inventories: map[string]*v1alpha1.HostInventory{"": w.inventory}, Hosts: map[string][]*v1alpha1.Host{"": w.hosts},
	}
	if f.lackOfHosts(template, w.instances) == nil {
		t.Error("a host whose checks have all failed is waited for")
	}
	w.hosts[1].Status.LastCheck = nil
	if f.lackOfHosts(template, w.instances) != nil {
		t.Error("a host before its first check is not waited for")
	}
}

func TestRunsWaitTenMinutesForAHostIfOneCouldFinishWithoutIt(t *testing.T) {
	const long, short = hostReturnLimit, hostReturnLimit - time.Second
	for name, tt := range map[string]struct {
		runs           int
		waited, absent time.Duration
		failing        string
	}{
		"both have lasted":       {2, long, long, "spoke1"},
		"the runs are new":       {2, short, long, ""},
		"the host has just left": {2, long, short, ""},
		"a failure helps nobody": {1, long, long, ""},
	} {
		w := newHostWorld(tt.runs + 1)
		broken := w.hosts[tt.runs]
		broken.Status.Phase, broken.Status.Conditions[0].LastTransitionTime = v1alpha1.HostQuarantined, *hostTime(tt.absent)
		leases := coreBudget(1).pool("p", 0)
		pool := leases.Pools[0].Pool
		pool.Spec.Template = hostInstance("", 0).Spec.Template
		for n := range tt.runs {
			run := fmt.Sprint(n)
			waited := func(l *v1alpha1.ClusterLease) { l.CreationTimestamp = *hostTime(tt.waited) }
			leases.keeps("hub"+run, 0, inRun(run)).asks("spoke"+run, 0, inRun(run), waited)
			claimFor(w.hosts[n], "of-hub"+run)
		}
		f := leases.circleFacts()
		f.Inventories, f.Hosts = map[string]*v1alpha1.HostInventory{"": w.inventory}, map[string][]*v1alpha1.Host{"": w.hosts}
		f.Now = hostNow
		failing, circle := "", FindCircle(f)
		if circle != nil {
			failing = circle.Failing.Name
		}
		if failing != tt.failing {
			t.Errorf("%s: lease %q fails, want %q", name, failing, tt.failing)
		}
	}
}
