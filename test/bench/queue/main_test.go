package queue

import (
	"flag"
	"fmt"
	"runtime"
	"slices"
	"testing"
	"time"

	"opdev.io/guestcluster/test/internal/broker"
)

// standardDays are those of the recorded figures.
const standardDays = 20

var (
	bench    = flag.Bool("bench-queue", false, "play the seeded days and print their figures")
	dayCount = flag.Int("days", 0, fmt.Sprintf("the number of days; default %d, or 1 with -seed", standardDays))
	seed     = flag.Int("seed", 0, "the seed of the first day; default 1")
)

func TestMain(m *testing.M) {
	processors := runtime.GOMAXPROCS(0)
	broker.Configure()
	runtime.GOMAXPROCS(processors) // more would look for work all day, and controllers stop only at its end
	m.Run()
}

// TestDays is the benchmark, because synctest needs a testing.T. Without -bench-queue it plays a day whose outcome is known.
func TestDays(t *testing.T) {
	if !*bench {
		playKnownDay(t)
		return
	}
	first, count, err := chooseDays(*seed, *dayCount)
	if err != nil {
		t.Fatal(err)
	}
	var all []day
	for n := range count {
		all = append(all, draw(first+n))
	}
	if *seed == 0 && *dayCount == 0 {
		all = append(all, trials()...)
	}
	days := make([]played, len(all))
	t.Cleanup(func() {
		if !t.Failed() {
			fmt.Print(report(days))
		}
	})
	for n, d := range all {
		if d.Trial != nil {
			t.Run(d.Trial.Name, func(t *testing.T) {
				t.Parallel()
				days[n] = play(t, d, 0)
			})
			continue
		}
		t.Run(fmt.Sprint("seed=", d.Seed), func(t *testing.T) {
			t.Parallel()
			days[n] = play(t, d, workingHours)
			if !t.Failed() {
				fmt.Printf("seed %d, %s: %s\n", d.Seed, days[n].class.Name, days[n].summary())
			}
		})
	}
}

// TestTrials plays the trials that are short enough for every change.
func TestTrials(t *testing.T) {
	for _, d := range slices.DeleteFunc(trials(), func(d day) bool { return len(d.Runs) > 25 }) {
		t.Run(d.Trial.Name, func(t *testing.T) {
			t.Parallel()
			got := play(t, d, 0)
			result := fmt.Sprintf("%d of %d runs finished; failed runs for each circle: %v; %d deadlocks, %d starved",
				got.finished, got.runs, got.circles, got.deadlocks, got.starved)
			t.Log(result)
			if got.deadlocks+got.starved > 0 {
				t.Fail()
			}
		})
	}
}

// chooseDays takes zero for the default.
func chooseDays(seed, days int) (first, count int, _ error) {
	switch {
	case seed < 0 || days < 0:
		return 0, 0, fmt.Errorf("SEED and DAYS must be positive, not %d", min(seed, days))
	case seed == 0 && days == 0:
		return 1, standardDays, nil
	}
	return max(seed, 1), max(days, 1), nil
}

func TestChooseDays(t *testing.T) {
	for _, tt := range []struct{ seed, days, first, count int }{{0, 0, 1, 20}, {0, 2, 1, 2}, {7, 0, 7, 1}, {21, 20, 21, 20}} {
		if first, count, err := chooseDays(tt.seed, tt.days); first != tt.first || count != tt.count || err != nil {
			t.Errorf("SEED=%d DAYS=%d: %d days from %d, %v; want %d from %d", tt.seed, tt.days, count, first, err, tt.count, tt.first)
		}
	}
	if _, _, err := chooseDays(1, -1); err == nil {
		t.Error("DAYS=-1 is accepted")
	}
}

// playKnownDay has room for all, so that its waits hold for any order of the queue.
func playKnownDay(t *testing.T) {
	hub, lab := request{Pool: "hub"}, request{Pool: "lab"}
	d := day{Class: busy, Attempts: map[string][]attempt{}, Outage: outage{Pool: "scale"}, Runs: []run{
		{Job: job{Name: "lost", Team: "platform", Requests: []request{{Pool: "missing"}, lab}}},
		{Job: job{Name: "warm", Team: "apps", Requests: anySmall, Interactive: true}, Test: time.Minute},
		{Job: job{Name: "pair", Team: "fleet", Requests: []request{hub, lab}, Hold: time.Hour}, Setup: time.Minute, Test: time.Minute, Fails: true},
		{Job: job{Name: "outage", Team: "platform", Requests: []request{{Pool: "scale"}}}, Arrival: outageLength - time.Minute},
	}}
	for _, p := range pools {
		d.Attempts[p.Name] = []attempt{{Takes: 2 * time.Minute}}
	}
	d.Attempts[lab.Pool] = []attempt{{Takes: time.Minute, Fails: true}, {Takes: 3 * time.Minute}}

	got := play(t, d, 0)
	for n, w := range got.waits {
		got.waits[n].took = w.took.Truncate(time.Minute)
	}
	want := []wait{
		{job: "warm"},
		{job: "pair", took: 2 * time.Minute},
		{job: "pair", took: (1 + 3) * time.Minute},
		{job: "outage", took: 2*time.Minute + deletion + 2*time.Minute},
		{job: "lost", took: acquireTimeout, failed: true},
	}
	if !slices.Equal(got.waits, want) {
		t.Errorf("the waits are %+v, want %+v", got.waits, want)
	}
	// In two hours: 20 cores of spares, and 12 for an hour's hold, which are 41% of the budget, and a little provisioning.
	if used := got.share(got.used); used < 39 || used > 47 {
		t.Errorf("%.1f%% of the budget was used, want 39 to 47", used)
	}
	if got.deadlocks+got.starved+got.excess > 0 || got.share(got.idle) > 1 {
		t.Errorf("got %s, and %d cores over budget; want none", got.summary(), got.excess)
	}
}
