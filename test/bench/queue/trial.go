package queue

import (
	"cmp"
	"slices"
	"time"
)

const (
	// defaultTimeout is the acquire Task's.
	defaultTimeout = 50 * time.Minute
	// noBudget is the budget of a trial that has no ResourceQuota.
	noBudget = 1000
)

// trial is a day that is made to show one property of the queue, on a site of its own.
type trial struct {
	Name  string
	Pools []pool
	// Hosts, if set, is the size of an inventory that all pools use. The measurements count each host as a core.
	Hosts int
	// Drained is for how long after the opening one host is drained.
	Drained time.Duration
	// MustFinish is how many runs must get all their clusters.
	MustFinish int
}

func trialPool(name string, cores, maxSize int) pool {
	return pool{Name: name, Cores: cores, MaxSize: maxSize}
}

// every returns some runs of a job, the first at a time and the others at intervals.
func every(j job, test, first, interval time.Duration, count int) []run {
	j.Team, j.Timeout = "apps", cmp.Or(j.Timeout, defaultTimeout)
	runs := make([]run, count)
	for n := range runs {
		runs[n] = run{Job: j, Arrival: first + time.Duration(n)*interval, Test: test}
		// Runs do not ask for their next clusters in the order in which they got the first.
		runs[n].Setup = time.Duration(60+(n*37)%60) * time.Second
	}
	return runs
}

func needing(name string, pools ...string) job {
	j := job{Name: name}
	for _, p := range pools {
		j.Requests = append(j.Requests, request{Pool: p})
	}
	return j
}

// burst is six runs that start in the same second, and take clusters of these pools in order.
func burst(pools ...string) []run { return every(needing("burst", pools...), 4*time.Minute, 0, 0, 6) }

// declared turns the requests of each run into a group.
func declared(runs []run) []run {
	for n := range runs {
		runs[n].Job.Group = true
	}
	return runs
}

func (t trial) day(budget int, runs ...[]run) day {
	d := day{Trial: &t, Class: class{Name: t.Name, Budget: budget}, Runs: slices.Concat(runs...), Attempts: map[string][]attempt{}}
	slices.SortStableFunc(d.Runs, func(a, b run) int { return cmp.Compare(a.Arrival, b.Arrival) })
	for _, p := range t.Pools {
		d.Attempts[p.Name] = []attempt{{Takes: 3 * time.Minute}, {Takes: 200 * time.Second}}
	}
	return d
}

// trials have leases without a TTL, and the Task's default timeout unless they say otherwise.
func trials() []day {
	const minute, hour = time.Minute, time.Hour
	hubAndSpoke := []pool{trialPool("hub", 4, 6), trialPool("spoke", 4, 6)}
	onHosts := []pool{trialPool("hub", 1, 6), trialPool("spoke", 1, 6)}
	perNamespace := []pool{{Name: "any", Cores: 4, MaxSize: 6, MaxPerNamespace: 2}}
	byTheRules := []pool{trialPool("hub", 4, 2), trialPool("spoke", 4, 1)}
	sizes := []pool{trialPool("small", 4, 6), trialPool("half", 8, 6), trialPool("large", 12, 6), trialPool("whole", 16, 1)}
	developer, patientSmall, patientWhole := needing("developer", "half"), needing("small", "small"), needing("whole", "whole")
	developer.Interactive, patientSmall.Timeout, patientWhole.Timeout = true, 12*hour, 12*hour

	return []day{
		trial{Name: "two under a budget", Pools: hubAndSpoke, MustFinish: 3}.day(8, burst("hub", "spoke")),
		trial{Name: "two under maxSize", Pools: []pool{trialPool("any", 4, 2)}, MustFinish: 3}.day(noBudget, burst("any", "any")),
		trial{Name: "two under maxPerNamespace", Pools: perNamespace, MustFinish: 3}.day(noBudget, burst("any", "any")),
		trial{Name: "two on hosts", Pools: onHosts, Hosts: 2, MustFinish: 3}.day(2, burst("hub", "spoke")),
		trial{Name: "two of other sizes", Pools: sizes, MustFinish: 2}.day(12, burst("small", "half")),
		trial{Name: "three under a budget", Pools: hubAndSpoke, MustFinish: 2}.day(12, burst("hub", "spoke", "spoke")),
		trial{Name: "three under maxSize", Pools: []pool{trialPool("any", 4, 3)}, MustFinish: 2}.day(noBudget, burst("any", "any", "any")),
		trial{Name: "three on hosts", Pools: onHosts, Hosts: 3, MustFinish: 2}.day(3, burst("hub", "spoke", "spoke")),
		trial{Name: "two by the manual's rules", Pools: byTheRules, MustFinish: 6}.day(12, burst("hub", "spoke")),
		trial{Name: "groups under a budget", Pools: hubAndSpoke, MustFinish: 6}.day(8, declared(burst("hub", "spoke"))),
		trial{Name: "groups under maxSize", Pools: []pool{trialPool("any", 4, 3)}, MustFinish: 6}.day(noBudget,
			declared(burst("any", "any", "any"))),
		trial{Name: "groups under maxPerNamespace", Pools: perNamespace, MustFinish: 6}.day(noBudget, declared(burst("any", "any"))),
		trial{Name: "groups on hosts", Pools: onHosts, Hosts: 2, MustFinish: 6}.day(2, declared(burst("hub", "spoke"))),
		trial{Name: "groups among small", Pools: sizes, MustFinish: 86}.day(16,
			every(needing("small", "small"), 12*minute, 0, 6*minute, 80),
			declared(every(needing("pair", "half", "half"), 5*minute, 30*minute, 85*minute, 6))),
		trial{Name: "large among groups", Pools: sizes, MustFinish: 46}.day(16,
			declared(every(needing("pair", "small", "small"), 12*minute, 0, 12*minute, 40)),
			every(needing("whole", "whole"), 5*minute, 30*minute, 85*minute, 6)),
		trial{Name: "a drained host", Pools: onHosts, Hosts: 2, Drained: 25 * minute, MustFinish: 1}.day(2, burst("hub", "spoke")[:1]),
		trial{Name: "small beside large that cannot start", Pools: sizes}.day(16,
			every(developer, 5*hour, 0, 0, 1),
			every(needing("large", "large"), 10*minute, 10*minute, 20*minute, 12),
			every(needing("half", "half"), minute, 11*minute, 20*minute, 12)),
		trial{Name: "large among small", Pools: sizes}.day(16,
			every(needing("small", "small"), 12*minute, 0, 6*minute, 80),
			every(needing("whole", "whole"), 5*minute, 30*minute, 85*minute, 6)),
		trial{Name: "large behind jobs longer than a turn", Pools: sizes}.day(16,
			every(patientSmall, 90*minute, 0, 30*minute, 30),
			every(patientWhole, 10*minute, hour, 0, 1)),
	}
}

// pools are those of the day's site.
func (d day) pools() []pool {
	if d.Trial != nil {
		return d.Trial.Pools
	}
	return pools
}

func (j job) timeout() time.Duration { return cmp.Or(j.Timeout, acquireTimeout) }
