package queue

import (
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// period is a state that lasts.
type period struct {
	s     snapshot
	lasts time.Duration
}

// tallyOf opens at noon.
func tallyOf(periods ...period) figures {
	t, now := newTally(noon), noon
	for _, p := range periods {
		for end := now.Add(p.lasts); now.Before(end); now = now.Add(interval) {
			p.s.now = now
			t.see(p.s)
		}
	}
	return t.figures
}

func TestDeadlocksAndStarvedLeases(t *testing.T) {
	hubs, large := []cluster{firstOf("a", "hub"), firstOf("b", "hub")}, waitingFor("l", 6, "large")
	a, b := secondOf("a", "spoke"), secondOf("b", "spoke")
	onlyA, onlyB, both := twelveCores(hubs, large, a), twelveCores(hubs, large, b), twelveCores(hubs, large, a, b)
	fitting, empty := twelveCores(nil, large), twelveCores(nil)
	for name, tt := range map[string]struct {
		periods            []period
		deadlocks, starved int
	}{
		"a circle that is broken in time": {[]period{{both, deadlockAfter}}, 0, 0},
		"two short circles":               {[]period{{both, deadlockAfter}, {empty, interval}, {both, deadlockAfter}}, 0, 0},
		"a circle that lasts":             {[]period{{both, time.Hour}}, 1, 0},
		"runs join and leave it":          {[]period{{onlyA, 10 * time.Minute}, {both, 10 * time.Minute}, {onlyB, 10 * time.Minute}}, 1, 0},
		"a circle of other runs":          {[]period{{onlyA, 10 * time.Minute}, {onlyB, 10 * time.Minute}}, 2, 0},
		"neglected up to the bound":       {[]period{{fitting, starvedAfter}}, 0, 0},
		"neglected beyond it, in parts":   {[]period{{fitting, time.Hour}, {empty, interval}, {fitting, time.Hour}}, 0, 1},
	} {
		if got := tallyOf(tt.periods...); got.deadlocks != tt.deadlocks || got.starved != tt.starved {
			t.Errorf("%s: %d deadlocks and %d starved, want %d and %d", name, got.deadlocks, got.starved, tt.deadlocks, tt.starved)
		}
	}
}

func TestSharesAreOfTheWorkingHours(t *testing.T) {
	stalled := twelveCores([]cluster{in("hub", leased), in("small", leased)}, waitingFor("s", 1, "small"))
	exceeded := twelveCores([]cluster{in("large", leased), in("hub", remains), in("small", remains)})
	f := tallyOf(period{stalled, workingHours / 4}, period{exceeded, workingHours / 2}, period{twelveCores(nil), workingHours / 4}, period{stalled, time.Hour})
	if got, want := [3]float64{f.share(f.used), f.share(f.idle), f.share(f.excess)}, [3]float64{87.5, 12.5, 25}; got != want {
		t.Errorf("used, idle and over budget are %v, want %v", got, want)
	}
}

func TestSparesDestroyed(t *testing.T) {
	now := new(metav1.NewTime(noon))
	for name, tt := range map[string]struct {
		change func(*v1alpha1.ClusterInstance)
		at     time.Time
		want   int
	}{
		"a Ready spare":        {func(i *v1alpha1.ClusterInstance) { i.Status.ReadyTime = now }, noon, 1},
		"a provisioning one":   {func(*v1alpha1.ClusterInstance) {}, noon, 1},
		"after working hours":  {func(*v1alpha1.ClusterInstance) {}, noon.Add(workingHours), 0},
		"one that never began": {func(i *v1alpha1.ClusterInstance) { i.Status.Run = nil }, noon, 0},
		"a failed one":         {func(i *v1alpha1.ClusterInstance) { i.Status.Failure = &v1alpha1.FailureStatus{} }, noon, 0},
		"a leased one":         {func(i *v1alpha1.ClusterInstance) { i.Spec.ClaimRef = &v1alpha1.ClaimReference{} }, noon, 0},
	} {
		live := &v1alpha1.ClusterInstance{}
		live.Spec.Provisioning, live.Status.Run = &v1alpha1.Provisioning{}, &v1alpha1.RunStatus{}
		tt.change(live)
		terminating := live.DeepCopy()
		terminating.DeletionTimestamp = now

		tally, revisions := newTally(noon), []*v1alpha1.ClusterInstance{nil, live, live, terminating, terminating, nil}
		for n, after := range revisions[1:] {
			tally.seeInstance(revisions[n], after, tt.at)
		}
		if tally.sparesDestroyed != tt.want {
			t.Errorf("%s: %d spares destroyed, want %d", name, tally.sparesDestroyed, tt.want)
		}
	}
}

func TestWaitOf(t *testing.T) {
	bound := new(metav1.NewTime(noon))
	for name, tt := range map[string]struct {
		status v1alpha1.ClusterLeaseStatus
		want   wait
	}{
		"bound":             {v1alpha1.ClusterLeaseStatus{BoundTime: bound, EffectiveTTL: optional(time.Hour)}, wait{took: 5 * time.Minute}},
		"with a capped TTL": {v1alpha1.ClusterLeaseStatus{BoundTime: bound, EffectiveTTL: optional(time.Minute)}, wait{took: 5 * time.Minute, cutShort: true}},
		"failed early":      {v1alpha1.ClusterLeaseStatus{EndedTime: bound}, wait{took: 20 * time.Minute, failed: true}},
	} {
		l := &v1alpha1.ClusterLease{Spec: v1alpha1.ClusterLeaseSpec{TTL: optional(time.Hour), AcquireTimeout: optional(20 * time.Minute)}, Status: tt.status}
		l.CreationTimestamp.Time = minutesAgo(5)
		if got := waitOf("", l); got != tt.want {
			t.Errorf("%s: got %+v, want %+v", name, got, tt.want)
		}
	}
}

func TestReportEndsWithTheSummary(t *testing.T) {
	seconds := func(from, to int) (waits []wait) {
		for n := to; n >= from; n-- {
			waits = append(waits, wait{took: time.Duration(n) * time.Second})
		}
		return waits
	}
	got := report([]played{
		{busy, figures{days: 1, waits: seconds(1, 30), budget: 300, idle: 3, deadlocks: 1}},
		{tight, figures{days: 1, waits: seconds(31, 100), budget: 100, idle: 25, deadlocks: 1, starved: 3}},
	})
	if want := "\nat 80% load: 1 days, p95 wait 29 s\nqueue: 2 days, 2 deadlocks, 3 starved, p95 wait 95 s, idle 7%\n"; !strings.HasSuffix(got, want) {
		t.Errorf("got\n%s\nwant the end%s", got, want)
	}
}
