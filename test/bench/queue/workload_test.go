package queue

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"
)

const frozen = "348ad52f384595bb5fd5f3fd35117b573322bfb5eff74a719db1b9c58428514d"

func TestWorkloadIsFrozen(t *testing.T) {
	all := struct {
		Pools     []pool
		Durations []time.Duration
		Limits    []int
		Days      []day
	}{
		Pools:     pools,
		Durations: []time.Duration{opening, workingHours, warmUp, acquireTimeout, deletion, outageLength, interval, deadlockAfter, starvedAfter, passingFor},
		Limits:    []int{maxConcurrent, retryLimit, maxHeld},
	}
	for seed := 1; seed <= standardDays; seed++ {
		all.Days = append(all.Days, draw(seed))
	}
	text, err := json.Marshal(all)
	if err != nil {
		t.Fatal(err)
	}
	if sum := fmt.Sprintf("%x", sha256.Sum256(text)); sum != frozen {
		t.Errorf("the workload's checksum is %s: undo the change, or measure both sides in docs/reference/performance.md again", sum)
	}
}

func TestEveryDayHasItsLoadAndEveryJob(t *testing.T) {
	for seed := 1; seed <= standardDays; seed++ {
		d := draw(seed)
		load := 100 * work(d.Runs).Hours() / (float64(d.Class.Budget) * workingHours.Hours())
		if off := load - float64(d.Class.Load); off < -0.5 || off > 0.5 {
			t.Errorf("day %d has a load of %.1f%%, want %d%%", seed, load, d.Class.Load)
		}
		for _, j := range jobs {
			if !slices.ContainsFunc(d.Runs, func(r run) bool { return r.Job.Name == j.Name }) {
				t.Errorf("day %d has no run of %s", seed, j.Name)
			}
		}
	}
}

func TestTightDaysHaveBothCircles(t *testing.T) {
	hubsFillTheBudget, scaleFollowsAHub := false, false
	for seed := 1; seed <= standardDays; seed++ {
		d := draw(seed)
		if d.Class != tight {
			continue
		}
		hubs := map[time.Duration]int{} // by arrival
		for _, r := range d.Runs {
			switch r.Job.Name {
			case "two-clusters":
				hubs[r.Arrival]++
				hubsFillTheBudget = hubsFillTheBudget || hubs[r.Arrival] == 3
			case "scale":
				before := hubs[r.Arrival-followDelay]
				scaleFollowsAHub = scaleFollowsAHub || before == 1 || before == 2
			}
		}
	}
	if !hubsFillTheBudget || !scaleFollowsAHub {
		t.Errorf("hubs fill the budget: %t; a scale test follows a hub: %t; want both", hubsFillTheBudget, scaleFollowsAHub)
	}
}

func TestWork(t *testing.T) {
	held, pair := job{Requests: anyLatest, Hold: time.Hour}, job{Requests: []request{{Pool: "hub"}, {Pool: "lab"}}}
	for name, tt := range map[string]struct {
		run         run
		coreMinutes time.Duration
	}{
		"a selector counts its smallest pool": {run{Job: held, Test: 10 * time.Minute}, 2 * (4 + 10)},
		"a failed test adds its hold":         {run{Job: held, Test: 10 * time.Minute, Fails: true}, 2 * (4 + 10 + 60)},
		"the first cluster waits for the second": {
			run{Job: pair, Setup: 90 * time.Second, Test: 10 * time.Minute}, 4*(5+10) + 8*(8.5+1.5+5+10+1),
		},
	} {
		if got := work([]run{tt.run}); got != tt.coreMinutes*time.Minute {
			t.Errorf("%s: %v core minutes, want %d", name, got.Minutes(), tt.coreMinutes)
		}
	}
}
