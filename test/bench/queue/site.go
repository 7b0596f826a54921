package queue

import (
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/labels"
)

// The values in this file are frozen: figures from different values cannot be compared.

const (
	// opening is the time of day, in UTC, from which runs arrive for workingHours.
	opening      = 9 * time.Hour
	workingHours = 8 * time.Hour
	// warmUp is how long before the opening the schedules start the spares.
	warmUp = 30 * time.Minute
	// acquireTimeout is longer than the Task's default, so that it hides no wait up to starvedAfter.
	acquireTimeout = 2 * time.Hour
	// deletion is how long a deprovision Pipeline takes.
	deletion = time.Minute
	// outageLength is how long all provisioning fails in one pool, once a day.
	outageLength = 20 * time.Minute

	maxConcurrent = 3
	retryLimit    = 3
	maxHeld       = 2
	urgent        = 10
)

// class is a kind of day.
type class struct {
	Name string
	// Budget is in cores, and Load is the offered load in percent of it.
	Budget, Load int
}

var (
	busy  = class{Name: "busy", Budget: 64, Load: 80}
	quiet = class{Name: "quiet", Budget: 64, Load: 50}
	// On a tight day, one scale cluster or three hubs fill the budget.
	tight = class{Name: "tight", Budget: 24, Load: 60}

	// classes repeat in this order, from seed 1.
	classes = []class{busy, tight, busy, quiet}
)

// span is a range of whole minutes, from which durations are drawn uniformly.
type span struct{ From, To int }

// pool is a custom ClusterPool.
type pool struct {
	Name           string
	Labels         labels.Set
	Cores, MaxSize int
	// Spares are scheduled for the working hours.
	Spares int
	MaxTTL time.Duration
	// Provisioning is the time that a run takes, and Failures the percentage of those that fail.
	Provisioning span
	Failures     int
	// Deprovisions is set for a pool with a deprovision Pipeline. In the others, even a failed cluster lasts as long as its instance.
	Deprovisions    bool
	MaxPerNamespace int `json:",omitempty"`
}

var pools = []pool{
	{Name: "small-a", Labels: labels.Set{"tier": "small"}, Cores: 2, MaxSize: 12, Spares: 2, MaxTTL: 2 * time.Hour, Provisioning: span{3, 5}, Failures: 2},
	{Name: "small-b", Labels: labels.Set{"tier": "small", "version": "latest"}, Cores: 2, MaxSize: 12, Spares: 2, Provisioning: span{3, 5}, Failures: 2},
	{Name: "medium", Cores: 4, MaxSize: 12, Spares: 1, Provisioning: span{5, 8}, Failures: 2},
	{Name: "lab", Cores: 4, MaxSize: 5, Provisioning: span{4, 6}, Failures: 15},
	{Name: "large", Labels: labels.Set{"version": "latest"}, Cores: 8, MaxSize: 3, Spares: 1, Provisioning: span{7, 10}, Failures: 2, Deprovisions: true},
	{Name: "hub", Cores: 8, MaxSize: 3, Provisioning: span{7, 10}, Failures: 2, Deprovisions: true},
	{Name: "scale", Cores: 24, MaxSize: 1, Provisioning: span{9, 12}, Failures: 2, Deprovisions: true},
}

func poolNamed(name string) pool {
	return pools[slices.IndexFunc(pools, func(p pool) bool { return p.Name == name })]
}

// request names a pool or has a selector.
type request struct {
	Pool     string
	Selector labels.Set
}

// smallest returns the cheapest pool that can serve the request.
func (r request) smallest() pool {
	if r.Pool != "" {
		return poolNamed(r.Pool)
	}
	matching := slices.DeleteFunc(slices.Clone(pools), func(p pool) bool { return !r.Selector.AsSelector().Matches(p.Labels) })
	return slices.MinFunc(matching, func(a, b pool) int { return a.Cores - b.Cores })
}

// job is a kind of run.
type job struct {
	Name, Team string
	// Share is its percentage of the offered load. Later jobs make up for what earlier ones miss or exceed.
	Share int
	// A trigger, such as a push, starts from MinRuns to MaxRuns runs at once.
	MinRuns, MaxRuns int
	// Follows names an earlier job. On some days, one build triggers both, this one followDelay later.
	Follows string
	// Requests are acquired in order, with Setup between them.
	Requests    []request
	Setup, Test span
	Priority    int32
	// TTL and Hold are not requested if they are zero.
	TTL, Hold time.Duration
	// Interactive is set for a user's lease, which has no holderRef.
	Interactive bool
	// Group is set if the run declares its requests as a group, and acquires them in parallel.
	Group bool `json:",omitempty"`
	// Timeout replaces acquireTimeout.
	Timeout time.Duration `json:",omitempty"`
}

const (
	// testFailures is the percentage of tests that fail.
	testFailures = 10
	// followChance is the percentage of days on which a job follows another.
	followChance = 50
	followDelay  = 5 * time.Minute
)

var (
	anySmall  = []request{{Selector: labels.Set{"tier": "small"}}}
	anyLatest = []request{{Selector: labels.Set{"version": "latest"}}}
)

// jobs with the largest triggers come first.
var jobs = []job{
	{Name: "two-clusters", Team: "fleet", Share: 12, MinRuns: 1, MaxRuns: 3, Requests: []request{{Pool: "hub"}, {Pool: "medium"}},
		Setup: span{1, 6}, Test: span{15, 30}, TTL: 3 * time.Hour, Hold: time.Hour},
	{Name: "scale", Team: "platform", Share: 5, MinRuns: 1, MaxRuns: 1, Requests: []request{{Pool: "scale"}}, Test: span{20, 40}, TTL: time.Hour,
		Follows: "two-clusters"},
	{Name: "hotfix", Team: "release", Share: 6, MinRuns: 5, MaxRuns: 5, Requests: []request{{Pool: "medium"}}, Test: span{10, 25}, Priority: urgent, TTL: time.Hour},
	{Name: "matrix", Team: "release", Share: 5, MinRuns: 9, MaxRuns: 9, Requests: anySmall, Test: span{10, 20}, TTL: time.Hour},
	{Name: "upgrade", Team: "operators", Share: 9, MinRuns: 1, MaxRuns: 1, Requests: []request{{Pool: "large"}}, Test: span{25, 45}, TTL: time.Hour},
	{Name: "storage", Team: "platform", Share: 8, MinRuns: 1, MaxRuns: 1, Requests: []request{{Pool: "small-b"}}, Test: span{10, 30}, TTL: time.Hour, Hold: 4 * time.Hour},
	{Name: "e2e", Team: "operators", Share: 25, MinRuns: 1, MaxRuns: 1, Requests: []request{{Pool: "medium"}}, Test: span{15, 45}, TTL: time.Hour, Hold: time.Hour},
	{Name: "network", Team: "platform", Share: 7, MinRuns: 1, MaxRuns: 2, Requests: []request{{Pool: "lab"}}, Test: span{10, 30}},
	{Name: "smoke", Team: "apps", Share: 3, MinRuns: 1, MaxRuns: 1, Requests: anyLatest, Test: span{10, 20}, TTL: 30 * time.Minute},
	{Name: "debugging", Team: "apps", Share: 5, MinRuns: 1, MaxRuns: 1, Requests: anySmall, Test: span{30, 180}, TTL: 4 * time.Hour, Interactive: true},
	{Name: "pull-request", Team: "apps", Share: 15, MinRuns: 1, MaxRuns: 2, Requests: anySmall, Test: span{10, 30}, TTL: 45 * time.Minute},
}
