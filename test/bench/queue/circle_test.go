package queue

import (
	"slices"
	"testing"

	"k8s.io/apimachinery/pkg/types"
)

func firstOf(run, pool string) cluster {
	return cluster{pool: pool, stage: leased, lease: lease{holder: types.UID(run)}}
}

func secondOf(run, pool string) lease {
	l := waitingFor(run, 1, pool)
	l.holder = types.UID(run)
	return l
}

func TestCircle(t *testing.T) {
	hubA, hubB, hubC := firstOf("a", "hub"), firstOf("b", "hub"), firstOf("c", "hub")
	a, b, c := secondOf("a", "spoke"), secondOf("b", "spoke"), secondOf("c", "spoke")
	large, other := waitingFor("l", 6, "large"), in("small", leased)
	for name, tt := range map[string]struct {
		s    snapshot
		want []string
	}{
		"hubs fill the budget":         {twelveCores([]cluster{hubA, hubB, hubC}, a, b, c), []string{"a", "b", "c"}},
		"one of them does not wait":    {twelveCores([]cluster{hubA, hubB, hubC}, a, b), nil},
		"one run goes on, then all":    {twelveCores([]cluster{hubA, hubB}, a, secondOf("b", "medium")), nil},
		"a run keeps its pool's slot":  {twelveCores([]cluster{firstOf("a", "single")}, secondOf("a", "single")), []string{"a"}},
		"leases without a holder":      {twelveCores([]cluster{in("single", leased)}, waitingFor("s", 1, "single")), nil},
		"behind a lease that needs it": {twelveCores([]cluster{hubA}, large, a), []string{"a"}},
		"which waits for another too":  {twelveCores([]cluster{hubA, other}, large, a), []string{"a"}},
		"with a small lease between":   {twelveCores([]cluster{hubA}, large, waitingFor("s", 3, "small"), a), []string{"a"}},
		"ahead of that lease":          {twelveCores([]cluster{hubA}, waitingFor("l", 0, "large"), a), nil},
		"it has passed that lease":     {twelveCores([]cluster{hubA, in("spoke", provisioning)}, large, waitingFor("s", 3, "spoke"), a), nil},
		"the budget is full anyway":    {twelveCores([]cluster{hubA, in("medium", leased)}, large, a), nil},
		"behind one that needs others": {twelveCores([]cluster{hubA, other}, large, waitingFor("m", 9, "medium"), a), nil},
	} {
		var got []string
		for _, l := range demandOf(tt.s).circle() {
			got = append(got, l.name)
		}
		if !slices.Equal(got, tt.want) {
			t.Errorf("%s: the circle is %v, want %v", name, got, tt.want)
		}
	}
}
