package plan

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func spareSchedule(name, cron string, duration time.Duration, spares int32) v1alpha1.PoolSchedule {
	return v1alpha1.PoolSchedule{Name: name, Cron: cron, Duration: v1alpha1.Duration{Duration: metav1.Duration{Duration: duration}}, WarmSpares: &spares}
}

func scheduled(list ...v1alpha1.PoolSchedule) PoolFacts {
	return supply(func(s *v1alpha1.ClusterPoolSpec) { s.Schedules, s.MaxConcurrent = list, 5 })
}

// The facts have no status, as after a restart that lost it. Noon is a Wednesday.
func TestSchedulesSizeThePool(t *testing.T) {
	work, lunch := spareSchedule("work", "0 8 * * mon-fri", 10*time.Hour, 4), spareSchedule("lunch", "0 12 * * *", time.Hour, 0)
	floor, berlin := work, work
	floor.WarmSpares, floor.MinSize, berlin.TimeZone = nil, new(int32(3)), "Europe/Berlin"
	night := spareSchedule("night", "0 22 * * *", 8*time.Hour, 0)
	night.TimeZone = "Europe/Berlin"
	for name, tt := range map[string]struct {
		facts   PoolFacts
		now     time.Time
		creates int
		text    string
	}{
		"no schedules":    {scheduled(), noon, 2, ""},
		"before a window": {scheduled(work), ago(4*time.Hour + time.Second), 2, "minSize 0, warmSpares 2 (base values); from 2026-03-04T08:00:00Z minSize 0, warmSpares 4 (schedule work)"},
		"at its start":    {scheduled(work), ago(4 * time.Hour), 4, "minSize 0, warmSpares 4 (schedule work); from 2026-03-04T18:00:00Z minSize 0, warmSpares 2 (base values)"},
		"at its end":      {scheduled(work), noon.Add(6 * time.Hour), 2, "minSize 0, warmSpares 2 (base values); from 2026-03-05T08:00:00Z minSize 0, warmSpares 4 (schedule work)"},
		"an omitted number keeps its base value": {scheduled(floor, lunch), noon, 3,
			"minSize 3, warmSpares 2 (schedule work); from 2026-03-04T18:00:00Z minSize 0, warmSpares 2 (base values)"},
		"the first in the list applies": {scheduled(lunch, work), noon, 0,
			"minSize 0, warmSpares 0 (schedule lunch); from 2026-03-04T13:00:00Z minSize 0, warmSpares 4 (schedule work)"},
		"adjacent windows are one": {scheduled(spareSchedule("hourly", "0 8-14 * * *", time.Hour, 1)), noon, 1,
			"minSize 0, warmSpares 1 (schedule hourly); from 2026-03-04T15:00:00Z minSize 0, warmSpares 2 (base values)"},
		"windows without a gap": {scheduled(spareSchedule("always", "* * * * *", time.Hour, 1)), noon, 1, "minSize 0, warmSpares 1 (schedule always)"},
		"a weekend with daylight saving": {scheduled(berlin), time.Date(2026, 3, 27, 17, 0, 0, 0, time.UTC), 2,
			"minSize 0, warmSpares 2 (base values); from 2026-03-30T06:00:00Z minSize 0, warmSpares 4 (schedule work)"},
		"a duration is elapsed time": {scheduled(night), time.Date(2026, 3, 29, 4, 30, 0, 0, time.UTC), 0,
			"minSize 0, warmSpares 0 (schedule night); from 2026-03-29T05:00:00Z minSize 0, warmSpares 2 (base values)"},
	} {
		t.Run(name, func(t *testing.T) {
			got := Pool(tt.facts, tt.now)
			if text := ScheduleText(got.Status.Schedule); len(got.Create) != tt.creates || text != tt.text {
				t.Errorf("creates %d, want %d; status\n%s, want\n%s", len(got.Create), tt.creates, text, tt.text)
			}
		})
	}
}

func TestInvalidScheduleLeavesTheBaseValues(t *testing.T) {
	zone := spareSchedule("zone", "0 8 * * *", time.Hour, 1)
	zone.TimeZone = "Mars/Olympus"
	got := Pool(scheduled(spareSchedule("good", "0 8 * * *", 10*time.Hour, 4), spareSchedule("cron", "0 25 * * *", time.Hour, 1), zone), noon)
	if text := ScheduleText(got.Status.Schedule); len(got.Create) != 2 || text != "minSize 0, warmSpares 2 (base values)" {
		t.Errorf("creates %v; %s", got.Create, text)
	}
	v := got.Schedules
	if v.OK || v.Reason != v1alpha1.ReasonInvalidSchedule || !strings.Contains(v.Message, `schedule cron: cron "0 25 * * *"`) ||
		!strings.Contains(v.Message, `schedule zone: timeZone "Mars/Olympus"`) {
		t.Errorf("verdict %+v", v)
	}
}

func TestInvalidScheduleCostsNoSpareWithinMaxSize(t *testing.T) {
	facts := scheduled(spareSchedule("day", "0 25 * * *", time.Hour, 4)).surplusFor(time.Hour)
	facts.Instances = []PoolInstance{inSlot(0, ready), inSlot(1, ready), inSlot(2, ready), inSlot(3, ready)}
	for maxSize, want := range map[int32]int{4: 0, 3: 1} {
		facts.Spec.MaxSize = maxSize
		deleted := Pool(facts, noon).Delete
		if len(deleted) != want {
			t.Errorf("with maxSize %d it deletes %v, want %d spares", maxSize, deleted, want)
		}
	}
}

// What the status announces must happen: nothing until nextChangeTime, and then Next.
func TestAnnouncedChangesHappen(t *testing.T) {
	zones := []string{"", "Europe/Berlin", "America/Santiago", "Australia/Lord_Howe"}
	for seed := range uint64(25) {
		random := rand.New(rand.NewPCG(seed, 0))
		var list []v1alpha1.PoolSchedule
		for n := range 1 + random.IntN(3) {
			cron := fmt.Sprintf("%d %d/%d * * %d-6", 30*random.IntN(2), random.IntN(4), 3+random.IntN(24), random.IntN(3))
			list = append(list, spareSchedule(fmt.Sprint("s", n), cron, time.Duration(1+random.IntN(20))*30*time.Minute, random.Int32N(6)))
			list[n].TimeZone = zones[random.IntN(len(zones))]
		}
		start := time.Date(2026, 3, 27+7*random.IntN(2), 0, 0, 0, 0, time.UTC) // two days before the zones change their clocks
		last := Pool(scheduled(list...), start).Status.Schedule
		for now := start; now.Before(start.Add(72 * time.Hour)); now = now.Add(30 * time.Minute) {
			got := Pool(scheduled(list...), now)
			is, want := got.Status.Schedule, last.Current
			if last.Next != nil && !now.Before(last.NextChangeTime.Time) {
				want = *last.Next
			}
			if is.Current != want || len(got.Create) != int(want.WarmSpares) || (is.Next != nil && *is.Next == is.Current) {
				t.Fatalf("seed %d at %s: creates %d with %s, after %s", seed, now, len(got.Create), ScheduleText(is), ScheduleText(last))
			}
			if got.LookAgain <= 0 || (is.Next != nil && now.Add(got.LookAgain).After(is.NextChangeTime.Time)) {
				t.Fatalf("seed %d at %s: requeued after %s with %s", seed, now, got.LookAgain, ScheduleText(is))
			}
			last = is
		}
	}
}
