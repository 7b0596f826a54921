package queue

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"
)

// day is everything that happens to the controllers. It is drawn before they start.
type day struct {
	Seed  int
	Class class
	Runs  []run
	// Attempts has the outcomes of each pool's provisioning runs, in order. They repeat when all are used.
	Attempts map[string][]attempt
	Outage   outage
	// Trial is nil for a drawn day.
	Trial *trial `json:",omitempty"`
}

// run is one execution of a job.
type run struct {
	Job job
	// Arrival counts from the opening.
	Arrival, Setup, Test time.Duration
	Fails                bool
}

type attempt struct {
	Takes time.Duration
	Fails bool
}

// outage fails the provisioning runs of a pool that start within outageLength of From.
type outage struct {
	Pool string
	From time.Duration
}

func (o outage) covers(pool string, sinceOpening time.Duration) bool {
	during := sinceOpening >= o.From && sinceOpening < o.From+outageLength
	return during && pool == o.Pool
}

const attemptsPerPool = 200

// dice draws only integers, so that every architecture gets the same days.
type dice struct{ *rand.Rand }

func (d dice) between(from, to int) int { return from + d.IntN(to-from+1) }
func (d dice) percent(chance int) bool  { return d.IntN(100) < chance }

func (d dice) duration(s span) time.Duration {
	return time.Duration(d.between(60*s.From, 60*s.To)) * time.Second
}

func (d dice) timeOfDay() time.Duration { return d.duration(span{0, int(workingHours / time.Minute)}) }

// draw returns the day of a seed, from 1.
func draw(seed int) day {
	d := dice{rand.New(rand.NewPCG(uint64(seed), 0))}
	drawn := day{Seed: seed, Class: classes[(seed-1)%len(classes)], Attempts: map[string][]attempt{}}
	drawn.Runs = d.load(time.Duration(drawn.Class.Budget*drawn.Class.Load) * workingHours / 100)
	for _, p := range pools {
		for range attemptsPerPool {
			drawn.Attempts[p.Name] = append(drawn.Attempts[p.Name], attempt{Takes: d.duration(p.Provisioning), Fails: d.percent(p.Failures)})
		}
	}
	drawn.Outage = outage{Pool: pools[d.IntN(len(pools))].Name, From: d.timeOfDay()}
	return drawn
}

// load draws the runs of all jobs, and again while their work misses the target by more than a two-hundredth.
func (d dice) load(target time.Duration) []run {
	for {
		var all []run
		shares := 100
		for _, j := range jobs {
			runs := d.runs(j, (target-work(all))*time.Duration(j.Share)/time.Duration(shares))
			shares -= j.Share
			leader := slices.IndexFunc(all, func(r run) bool { return r.Job.Name == j.Follows })
			if leader >= 0 && d.percent(followChance) {
				runs[0].Arrival = all[leader].Arrival + followDelay
			}
			all = append(all, runs...)
		}
		if (work(all) - target).Abs() <= target/200 {
			slices.SortStableFunc(all, func(a, b run) int { return cmp.Compare(a.Arrival, b.Arrival) })
			return all
		}
	}
}

// runs draws at least one trigger of a job, and more while they bring its work nearer to the target.
func (d dice) runs(j job, target time.Duration) []run {
	all := d.trigger(j)
	for left := target - work(all); ; {
		next := d.trigger(j)
		if work(next)/2 > left {
			return all
		}
		all, left = append(all, next...), left-work(next)
	}
}

func (d dice) trigger(j job) []run {
	arrival, runs := d.timeOfDay(), make([]run, d.between(j.MinRuns, j.MaxRuns))
	for n := range runs {
		runs[n] = run{Job: j, Arrival: arrival, Setup: d.duration(j.Setup), Test: d.duration(j.Test), Fails: d.percent(testFailures)}
	}
	return runs
}

// work is the cores times the time that the runs need without a budget or spares: from provisioning to deletion, with holds.
func work(runs []run) (total time.Duration) {
	for _, r := range runs {
		kept := r.Test
		if r.Fails {
			kept += r.Job.Hold
		}
		for _, wanted := range slices.Backward(r.Job.Requests) {
			p := wanted.smallest()
			kept += time.Duration(p.Provisioning.From+p.Provisioning.To) * time.Minute / 2
			total += time.Duration(p.Cores) * kept
			if p.Deprovisions {
				total += time.Duration(p.Cores) * deletion
			}
			kept += r.Setup
		}
	}
	return total
}
