package queue

import (
	"slices"
	"testing"
	"time"
)

var noon = time.Date(2030, 1, 1, 12, 0, 0, 0, time.UTC)

func minutesAgo(n int) time.Time { return noon.Add(-time.Duration(n) * time.Minute) }

// twelveCores is a snapshot at noon.
func twelveCores(clusters []cluster, waiting ...lease) snapshot {
	return snapshot{now: noon, budget: 12, clusters: clusters, waiting: slices.SortedFunc(slices.Values(waiting), compareLeases), pools: map[string]limits{
		"small":  {cores: 2, maxSize: 6, maxConcurrent: 1},
		"single": {cores: 2, maxSize: 1, maxConcurrent: 3},
		"broken": {cores: 2, maxSize: 6, maxConcurrent: 3, failing: true},
		"hub":    {cores: 4, maxSize: 3, maxConcurrent: 3},
		"spoke":  {cores: 4, maxSize: 3, maxConcurrent: 3},
		"medium": {cores: 8, maxSize: 1, maxConcurrent: 3},
		"large":  {cores: 12, maxSize: 1, maxConcurrent: 3},
	}}
}

func waitingFor(name string, minutes int, pools ...string) lease {
	return lease{name: name, created: minutesAgo(minutes), pools: pools}
}

// boundFor is a cluster whose lease was bound as soon as it was created.
func boundFor(pool string, minutes int) cluster {
	return cluster{pool: pool, stage: leased, lease: lease{created: minutesAgo(minutes), bound: minutesAgo(minutes)}}
}

func in(pool string, s stage) cluster { return cluster{pool: pool, stage: s} }

func TestIdle(t *testing.T) {
	small, large, either := waitingFor("s", 1, "small"), waitingFor("l", 9, "large"), waitingFor("e", 2, "small", "single")
	for name, tt := range map[string]struct {
		s    snapshot
		want int
	}{
		"no lease waits":                 {twelveCores(nil), 0},
		"the waiting lease is too large": {twelveCores([]cluster{in("small", leased)}, large), 0},
		"one fits behind it":             {twelveCores([]cluster{in("small", leased)}, large, small), 10},
		"its cluster is provisioning":    {twelveCores([]cluster{in("small", provisioning)}, small), 0},
		"spares could make room":         {twelveCores([]cluster{in("small", spare), in("hub", provisioning)}, large), 12},
		"a failed cluster could too":     {twelveCores([]cluster{in("small", remains)}, large), 12},
		"a deletion is not idle":         {twelveCores([]cluster{in("small", deleting)}, large), 0},
		"its pool is full":               {twelveCores([]cluster{in("single", leased)}, waitingFor("s", 1, "single")), 0},
		"its pool is failing":            {twelveCores(nil, waitingFor("s", 1, "broken")), 0},
		"a failing pool has a spare":     {twelveCores([]cluster{in("broken", spare)}, waitingFor("s", 1, "broken")), 12},
		"its pool is at maxConcurrent":   {twelveCores([]cluster{in("small", provisioning)}, small, waitingFor("t", 1, "small")), 0},
		"a selector has another pool":    {twelveCores([]cluster{in("small", provisioning)}, either, small), 10},
	} {
		if got := demandOf(tt.s).idle(); got != tt.want {
			t.Errorf("%s: %d cores are idle, want %d", name, got, tt.want)
		}
	}
}

func TestNeglected(t *testing.T) {
	large, urgentLarge, important := waitingFor("l", 90, "large"), waitingFor("l", 10, "large"), boundFor("small", 5)
	urgentLarge.priority, important.lease.priority = 1, 1
	for name, tt := range map[string]struct {
		s    snapshot
		want []string
	}{
		"behind an earlier lease":          {twelveCores([]cluster{boundFor("small", 100)}, large), nil},
		"held back although it fits":       {twelveCores([]cluster{boundFor("small", 100)}, large, waitingFor("s", 1, "small")), []string{"s"}},
		"passed by a later lease":          {twelveCores([]cluster{boundFor("small", 5)}, large), []string{"l"}},
		"passed by a provisioning one":     {twelveCores([]cluster{in("small", provisioning)}, large, waitingFor("s", 1, "small")), []string{"l"}},
		"passed, but blocked anyway":       {twelveCores([]cluster{boundFor("small", 5), boundFor("small", 100)}, large), nil},
		"passed over an hour ago":          {twelveCores([]cluster{boundFor("small", 61)}, large), nil},
		"behind a higher priority":         {twelveCores([]cluster{important}, large), nil},
		"a lower priority was bound first": {twelveCores([]cluster{boundFor("small", 20)}, urgentLarge), nil},
	} {
		if got := demandOf(tt.s).neglected(); !slices.Equal(got, tt.want) {
			t.Errorf("%s: %v are neglected, want %v", name, got, tt.want)
		}
	}
}
