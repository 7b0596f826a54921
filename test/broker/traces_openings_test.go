package broker_test

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

// opening is the start of a trace: an idle pool has all its spares, faults hit it together, and then one lease arrives.
// Random steps seldom leave a pool alone for long enough to reach the rules that protect its spares.
type opening struct {
	// kinds has the types that the pool may have.
	kinds []v1alpha1.ClusterType
	// spares and maxSize describe the pool.
	spares, maxSize int32
	strategy        v1alpha1.UpdateStrategy
	faults          []string
}

var (
	anyType     = []v1alpha1.ClusterType{v1alpha1.TypePod, v1alpha1.TypeCustom, v1alpha1.TypeHost}
	podOrCustom = anyType[:2]
	onlyPod     = anyType[:1]
	onlyCustom  = anyType[1:2]
	onlyHost    = anyType[2:]
)

// openings are taken in turn, so that few seeds cover all. An empty one leaves the start to the random steps.
var openings = []opening{
	{},
	{kinds: onlyCustom, spares: 3, maxSize: 3, faults: []string{networkOutage}},
	{kinds: podOrCustom, spares: 2, maxSize: 5, faults: []string{networkOutage}},
	{kinds: anyType, spares: 2, maxSize: 2, strategy: v1alpha1.UpdateRecreate, faults: []string{brokenEdit}},
	{},
	{kinds: podOrCustom, spares: 3, maxSize: 5, faults: []string{degradedPool, failingRuns}},
	{kinds: anyType, spares: 2, maxSize: 3, faults: []string{pausedPool, degradedCluster}},
	{kinds: anyType, spares: 3, maxSize: 3, faults: []string{fadingOutage}},
	{},
	{kinds: anyType, spares: 3, maxSize: 3, faults: []string{randomFault, randomFault}},
	{kinds: onlyHost, spares: 3, maxSize: 3, faults: []string{deadHost}},
	{kinds: onlyPod, spares: 3, maxSize: 5, faults: []string{deadMachine}},
}

const randomFault = ""

// open plays an opening, before the trace has any other pool.
func (m *mixedTrace) open(o opening) {
	if o.spares == 0 {
		return
	}
	m.counts["starts from an idle pool"]++
	m.addPool(pick(m, o.kinds...), func(s *v1alpha1.ClusterPoolSpec) {
		s.WarmSpares, s.MaxSize, s.MaxConcurrent, s.UpdateStrategy = o.spares, o.maxSize, o.spares, o.strategy
	})
	m.pass(4 * time.Minute)
	undisturbed := 35 * time.Minute
	for _, kind := range o.faults {
		if kind == randomFault {
			kind = pick(m, slices.Sorted(maps.Keys(faultKinds))...)
		}
		length := pick(m, 35*time.Minute, 45*time.Minute)
		if kind == deadHost {
			// This outlasts the limit of a reset, and no random step may end the reset earlier.
			length, undisturbed = 3*time.Hour, 3*time.Hour
		}
		m.injectFor(kind, length)
	}
	m.pass(15 * time.Minute)
	m.requestGroup(1)
	m.pass(undisturbed)
}

// fade makes all spares of a pool unreachable. At its end, they return two minutes apart.
func (m *mixedTrace) fade(pool string) (repair func()) {
	var repairs []func()
	for _, i := range m.snapshot().instances {
		if i.Spec.PoolRef.Name == pool && i.Status.ReadyTime != nil {
			repairs = append(repairs, m.guests.Break(broker.GuestHost(&i), broker.Unreachable))
		}
	}
	return func() {
		for n, repair := range repairs {
			time.AfterFunc(time.Duration(n)*2*time.Minute, repair)
		}
	}
}

// typingErrors are edits of a pool's spec that the pool can recognize as broken. A trace takes them in turn.
// Null undoes each.
var typingErrors = []struct{ edit, value string }{
	{`"template": {"params": %s}`, `{"secnds": "2"}`},
	{`"template": {"annotations": %s}`, `{"example.com//revision": "2"}`},
	{`"template": {"setup": %s}`, `{"pipeline": "instal-web"}`},
}

// mistype breaks a pool, and marks it for the auditor in the same write.
func (m *mixedTrace) mistype(pool string) (undo func()) {
	slip := typingErrors[(m.counts["fault: "+brokenEdit]-1)%len(typingErrors)]
	write := func(mark, value string) {
		patch := `{"metadata": {"annotations": {%q: %s}}, "spec": {` + slip.edit + `}}`
		m.editPool(pool, fmt.Sprintf(patch, broker.BrokenAnnotation, mark, value))
	}
	write(`"true"`, slip.value)
	return func() { write("null", "null") }
}
