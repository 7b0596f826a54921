package plan

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func hostTime(age time.Duration) *metav1.Time { return &metav1.Time{Time: hostNow.Add(-age)} }

// occupy gives a host to a spare that became Ready some time ago.
func (w *hostWorld) occupy(host int, name string, age time.Duration) *v1alpha1.ClusterInstance {
	i := hostInstance(name, 0)
	i.Status.Run, i.Status.ReadyTime = &v1alpha1.RunStatus{StartedAt: hostTime(age)}, hostTime(age)
	claimFor(w.hosts[host], name)
	w.hosts[host].Status.Phase = v1alpha1.HostInUse
	w.instances = append(w.instances, i)
	return i
}

func leased(i *v1alpha1.ClusterInstance) {
	i.Spec.ClaimRef = &v1alpha1.ClaimReference{LeaseName: "job"}
}

func (w *hostWorld) resetting(host int, age time.Duration) {
	h := w.hosts[host]
	claimFor(h, "gone")
	h.RequestReset(v1alpha1.HostResetNormal)
	h.MarkPhase(v1alpha1.HostResetting, v1alpha1.ReasonHostResetting, "")
	h.Status.Conditions[0].LastTransitionTime = *hostTime(age)
}

func TestOldRequestWithholdsHostsOnlyForAnExpectedRelease(t *testing.T) {
	const day = 24 * time.Hour
	machine := func(deleted *metav1.Time) func(*hostWorld) {
		return func(w *hostWorld) {
			m := waitingMachine("x", "")
			m.Status.HostRef, m.DeletionTimestamp = &v1alpha1.HostReference{}, deleted
			claimFor(w.hosts[0], "x")
			w.hosts[0].Spec.ConsumerRef.Kind, w.machines = "SSHMachine", append(w.machines, m)
		}
	}
	terminating := func(age time.Duration) func(*hostWorld) {
		return func(w *hostWorld) { i := w.occupy(0, "x", age); leased(i); i.DeletionTimestamp = hostTime(age) }
	}
	// The old request z needs all three hosts, and the first is not free. Instance a needs one.
	for name, tt := range map[string]struct {
		change   func(*hostWorld)
		waited   time.Duration
		withheld bool
	}{
		"a leased cluster":                    {change: func(w *hostWorld) { leased(w.occupy(0, "x", 59*time.Minute)) }, withheld: true},
		"a lease that lasts":                  {change: func(w *hostWorld) { leased(w.occupy(0, "x", time.Hour)) }},
		"a long lease, after a long wait":     {change: func(w *hostWorld) { leased(w.occupy(0, "x", 8*time.Hour)) }, waited: day, withheld: true},
		"a lease of a day, after any wait":    {change: func(w *hostWorld) { leased(w.occupy(0, "x", day)) }, waited: 365 * day},
		"a cluster that is provisioning":      {change: func(w *hostWorld) { w.occupy(0, "x", 20*time.Minute).Status.ReadyTime = nil }, withheld: true},
		"a cluster that is about to be bound": {change: func(w *hostWorld) { w.occupy(0, "x", time.Second) }, withheld: true},
		"an idle spare":                       {change: func(w *hostWorld) { w.occupy(0, "x", time.Minute) }},
		"a failed instance": {change: func(w *hostWorld) {
			w.occupy(0, "x", day).Status.Failure = &v1alpha1.FailureStatus{Time: *hostTime(0)}
		}, withheld: true},
		"a terminating instance":             {change: terminating(time.Minute), withheld: true},
		"an instance that stays terminating": {change: terminating(30 * time.Minute)},
		"a Cluster API machine":              {change: machine(nil)},
		"a machine that is being deleted":    {change: machine(hostTime(time.Minute)), withheld: true},
		"a machine that stays terminating":   {change: machine(hostTime(30 * time.Minute))},
		"a consumer that is gone":            {change: func(w *hostWorld) { claimFor(w.hosts[0], "x") }},
		"a release that the status lacks": {change: func(w *hostWorld) {
			claimFor(w.hosts[0], "x")
			w.hosts[0].RequestReset(v1alpha1.HostResetNormal)
			w.hosts[0].Status.Conditions[0].LastTransitionTime = *hostTime(day)
		}, withheld: true},
		"a reset":                {change: func(w *hostWorld) { w.resetting(0, 20*time.Minute) }, withheld: true},
		"a reset that is stuck":  {change: func(w *hostWorld) { w.resetting(0, 30*time.Minute) }},
		"a reset that is paused": {change: func(w *hostWorld) { w.resetting(0, 0); w.hosts[0].Spec.Paused = true }},
	} {
		t.Run(name, func(t *testing.T) {
			w := newHostWorld(3, hostInstance("a", 0), hostInstance("z", 2))
			w.instances[1].CreationTimestamp = *hostTime(max(tt.waited, starvationAge))
			tt.change(w)
			if got := w.settle(t); strings.Contains(got, "a") == tt.withheld {
				t.Errorf("consumers are %s, want withheld %t", got, tt.withheld)
			}
		})
	}
}

func TestOldRequestWithholdsNoMoreHostsThanItNeeds(t *testing.T) {
	w := newHostWorld(4, hostInstance("a", 0), hostInstance("b", 0), hostInstance("c", 0), hostInstance("z", 1))
	w.hosts[0].Labels["gpu"] = "true"
	w.instances[3].CreationTimestamp, w.instances[3].Spec.Template.Host.ControlPlane.HostSelector = *hostTime(time.Hour), hasLabel("gpu")
	leased(w.occupy(0, "x", 0))
	if got, want := w.settle(t), "x-ab"; got != want {
		t.Errorf("consumers are %s, want %s", got, want)
	}
}

func TestMachineNamesTheConsumersThatItWaitsFor(t *testing.T) {
	w := newHostWorld(2, hostInstance("z", 1))
	w.instances[0].CreationTimestamp = *hostTime(time.Hour)
	leased(w.occupy(0, "x", 0))
	w.inventory.Status.Conditions = []metav1.Condition{{Type: v1alpha1.ConditionAllocationAllowed, Reason: string(v1alpha1.ReasonHostsWithheld),
		Message: HostDemand{}.AllocateHosts(w.inventory, w.hosts, w.instances, hostNow).Withheld}}
	got := MachineWaiting(waitingMachine("m", ""), w.inventory, w.hosts)
	for _, want := range []string{"(" + w.hosts[1].Name + ") are withheld for ClusterInstance z", "in use by ClusterInstance x"} {
		if !strings.Contains(got, want) {
			t.Errorf("message %q lacks %q", got, want)
		}
	}
}

// hostTraffic runs single-host leases on an inventory, on which the request z waits from the start.
type hostTraffic struct {
	*hostWorld
	now  time.Time
	ends map[string]time.Time
	// served is when the last single-host lease got its host.
	served time.Time
}

func newHostTraffic(hosts, needed int) *hostTraffic {
	return &hostTraffic{hostWorld: newHostWorld(hosts, hostInstance("z", needed-1)), now: hostNow, served: hostNow, ends: map[string]time.Time{}}
}

// advance ends the leases that are due, keeps one more waiting, and reports whether z got its hosts.
func (w *hostTraffic) advance(by time.Duration, term func() time.Duration) bool {
	w.now = w.now.Add(by)
	over := func(name string) bool { end, ok := w.ends[name]; return ok && !end.After(w.now) }
	w.instances = slices.DeleteFunc(w.instances, func(i *v1alpha1.ClusterInstance) bool { return over(i.Name) })
	for _, h := range w.hosts {
		h.Status.LastCheck.Time.Time = w.now // Checks and resets keep passing.
		if ref := h.Spec.ConsumerRef; ref != nil && over(ref.Name) {
			h.Spec.ConsumerRef, h.Spec.Claim, h.Status.Phase = nil, nil, v1alpha1.HostAvailable
			h.Status.Conditions[0].LastTransitionTime.Time = w.now
		}
	}
	for range w.hosts {
		small := w.instances[len(w.instances)-1]
		if small.Name == "z" || small.Status.Run != nil {
			small = hostInstance(fmt.Sprint("small-", len(w.ends)), 0)
			small.CreationTimestamp.Time, w.instances = w.now, append(w.instances, small)
		}
		grants := HostDemand{}.AllocateHosts(w.inventory, w.hosts, w.instances, w.now).Grants
		if len(grants) == 0 || grants[0].Consumer.Name == "z" {
			return len(grants) > 0
		}
		claimFor(grants[0].Reserve[0].Host, small.Name)
		leased(small)
		small.Status.Run, small.Status.ReadyTime = &v1alpha1.RunStatus{}, &metav1.Time{Time: w.now}
		w.ends[small.Name], w.served = w.now.Add(term()), w.now
	}
	return false
}

func TestLargeRequestIsServedWhileLeasesEnd(t *testing.T) {
	for seed := range uint64(200) {
		random := rand.New(rand.NewPCG(seed, 0))
		hosts, permanent := 3+random.IntN(5), random.IntN(2)
		longest := time.Duration(10+random.IntN(600)) * time.Minute
		term := func() time.Duration { return time.Duration(random.Int64N(int64(longest))) }
		w := newHostTraffic(hosts, 2+random.IntN(hosts-permanent-1))
		for n := range hosts {
			if name := fmt.Sprint("first-", n); n < permanent {
				w.occupy(n, name, time.Hour)
			} else {
				leased(w.occupy(n, name, 0))
				w.ends[name] = hostNow.Add(term())
			}
		}
		for !w.advance(5*time.Minute, term) {
			if waited := w.now.Sub(hostNow); waited > 3*longest+2*starvationAge {
				t.Fatalf("seed %d: still waiting after %s, although no lease exceeds %s", seed, waited, longest)
			}
		}
	}
}

func TestSmallRequestsAreServedBesideAStuckHost(t *testing.T) {
	for seed := range uint64(100) {
		random := rand.New(rand.NewPCG(seed, 0))
		hosts := 2 + random.IntN(5)
		w, limit := newHostTraffic(hosts, hosts), 30*time.Minute
		w.instances[0].CreationTimestamp = *hostTime(time.Duration(random.IntN(100)) * time.Hour)
		switch stuck := random.IntN(hosts); seed % 4 {
		case 0:
			w.occupy(stuck, "x", 0)
		case 1:
			w.occupy(stuck, "x", 0).DeletionTimestamp = hostTime(0)
		case 2:
			w.resetting(stuck, 0)
		case 3:
			leased(w.occupy(stuck, "x", 0))
			limit = 24 * time.Hour
		}
		for w.now.Sub(hostNow) < limit+6*time.Hour {
			w.advance(15*time.Minute, func() time.Duration { return time.Minute })
			if w.now.Sub(hostNow) >= limit && w.served != w.now {
				t.Fatalf("seed %d: after %s, free hosts are still withheld", seed, w.now.Sub(hostNow))
			}
		}
	}
}

func TestNewLeaseOfAnOldSpareIsExpectedToEnd(t *testing.T) {
	w := newHostWorld(2)
	old := w.occupy(0, "x", 5*time.Hour)
	leased(old)
	large := hostInstance("z", 1)
	large.CreationTimestamp = *hostTime(time.Hour)
	for age, want := range map[time.Duration]bool{10 * time.Minute: true, 2 * time.Hour: false} {
		next := HostDemand{Bound: BindTimes{old.UID: hostTime(age).Time}}.AllocateHosts(w.inventory, w.hosts, append(w.instances, large), hostNow)
		if (next.Withheld != "") != want {
			t.Errorf("beside a lease of %s: %+v", age, next)
		}
	}
}
