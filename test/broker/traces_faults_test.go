package broker_test

import (
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

type faultKey struct{ kind, target string }

type lastingFault struct {
	begin, end time.Time
	repair     func()
}

const (
	longestFault = 48 * time.Hour
	forever      = 100 * longestFault

	networkOutage   = "network outage"
	failingRuns     = "failing runs"
	controllerDown  = "controller down"
	degradedPool    = "degraded pool"
	degradedCluster = "degraded cluster"
	fadingOutage    = "fading outage"
	deadHost        = "dead host"
	deadMachine     = "dead machine"
	pausedPool      = "pause"
	brokenEdit      = "broken edit"
)

// faultKinds says what each kind of fault can hit, and how it begins. Beginning returns the function that ends it.
var faultKinds = map[string]struct {
	targets func(*mixedTrace) []string
	begin   func(m *mixedTrace, target string) (repair func())
}{
	networkOutage:         {everything, breakGuests(broker.Unreachable)},
	"unreachable cluster": {readyGuests, breakGuests(broker.Unreachable)},
	degradedCluster:       {readyGuests, breakGuests(broker.Degraded)},
	degradedPool: {everyPool, func(m *mixedTrace, pool string) func() {
		return m.breakWhere(broker.Degraded, func(i *v1alpha1.ClusterInstance) bool {
			return i.Spec.PoolRef.Name == pool && i.Status.ReadyTime != nil
		})
	}},
	fadingOutage: {everyPool, (*mixedTrace).fade},
	brokenEdit:   {everyPool, (*mixedTrace).mistype},
	pausedPool: {everyPool, func(m *mixedTrace, pool string) func() {
		m.editPool(pool, `{"spec": {"paused": true}}`)
		return func() { m.editPool(pool, `{"spec": {"paused": false}}`) }
	}},
	"cordon": {everyMachine, func(m *mixedTrace, name string) func() { return m.machines.Cordon(name) }},
	"machine drain": {everyMachine, func(m *mixedTrace, name string) func() {
		defer m.machines.Drain(name)
		return m.machines.Cordon(name)
	}},
	deadMachine: {busyMachines, (*mixedTrace).killMachine},
	deadHost:    {everyHost, (*mixedTrace).killHost},
	"host drain": {everyHost, func(m *mixedTrace, address string) func() {
		m.patchHost(address, `{"spec": {"drain": true}}`)
		return func() { m.patchHost(address, `{"spec": {"drain": false}}`) }
	}},
	failingRuns: {everything, func(m *mixedTrace, _ string) func() {
		m.runsFail.Store(true)
		return func() { m.runsFail.Store(false) }
	}},
	controllerDown: {everything, func(m *mixedTrace, _ string) func() {
		m.set.Stop()
		return m.restart
	}},
}

func everything(*mixedTrace) []string     { return []string{""} }
func everyPool(m *mixedTrace) []string    { return m.poolNames }
func everyMachine(m *mixedTrace) []string { return m.machines.Names }

// busyMachines names each machine once, and several times more for each new pod on it.
func busyMachines(m *mixedTrace) []string {
	names := slices.Clone(m.machines.Names)
	for _, pod := range m.machines.Pods() {
		if pod.Spec.NodeName != "" && time.Since(pod.CreationTimestamp.Time) < time.Minute {
			names = append(names, slices.Repeat([]string{pod.Spec.NodeName}, 5)...)
		}
	}
	return names
}

// everyHost names each host once, and several times more if it has a cluster.
func everyHost(m *mixedTrace) (addresses []string) {
	for _, h := range m.snapshot().hosts {
		addresses = append(addresses, h.Spec.Address)
		if h.Spec.Claim != nil {
			addresses = append(addresses, slices.Repeat([]string{h.Spec.Address}, 3)...)
		}
	}
	return addresses
}

func readyGuests(m *mixedTrace) (hosts []string) {
	for _, i := range m.snapshot().instances {
		if i.IsReady() {
			hosts = append(hosts, broker.GuestHost(&i))
		}
	}
	return hosts
}

func (m *mixedTrace) inject(kind string) {
	m.injectFor(kind, pick(m, time.Second, 30*time.Second, 4*time.Minute, 12*time.Minute, 15*time.Minute, 20*time.Minute,
		20*time.Minute, 40*time.Minute, time.Hour, 3*time.Hour, longestFault, forever))
}

// injectFor begins a fault of some kind, unless its target already has that fault.
func (m *mixedTrace) injectFor(kind string, length time.Duration) {
	// The number of draws must not depend on what the controllers have done.
	targets, choice := faultKinds[kind].targets(m), m.random.Int()
	if len(targets) == 0 {
		return
	}
	key := faultKey{kind, targets[choice%len(targets)]}
	_, active := m.faults[key]
	if active {
		return
	}
	if kind == controllerDown && length > time.Hour {
		length = min(length, longestFault)
		defer m.pass(length) // further steps would have no effect meanwhile
	}
	m.log(fmt.Sprintf("%s %s for %s", kind, key.target, length))
	m.counts["fault: "+kind]++
	clear(m.starving)
	m.faults[key] = lastingFault{time.Now(), time.Now().Add(length), faultKinds[kind].begin(m, key.target)}
}

func (m *mixedTrace) has(kind string) bool {
	_, active := m.faults[faultKey{kind: kind}]
	return active
}

// repairUntil ends the faults that do not last beyond some time.
func (m *mixedTrace) repairUntil(limit time.Time) {
	for key, f := range m.faults {
		if f.end.After(limit) {
			continue
		}
		if f.end.After(time.Now()) {
			m.counts["faults that outlasted their trace"]++
		}
		if time.Since(f.begin) >= longestFault {
			m.counts["faults that lasted two days"]++
		}
		m.log(fmt.Sprint("end of ", key.kind, " ", key.target))
		delete(m.faults, key)
		f.repair()
	}
}

func breakGuests(fault broker.GuestFault) func(*mixedTrace, string) func() {
	return func(m *mixedTrace, prefix string) func() { return m.guests.Break(prefix, fault) }
}

// breakWhere gives a fault to some of the guests that exist now.
func (m *mixedTrace) breakWhere(fault broker.GuestFault, matches func(*v1alpha1.ClusterInstance) bool) func() {
	var repairs []func()
	for _, i := range m.snapshot().instances {
		if matches(&i) {
			repairs = append(repairs, m.guests.Break(i.Hostname(broker.Domain), fault))
		}
	}
	return inOrder(repairs...)
}

func inOrder(calls ...func()) func() {
	return func() {
		for _, call := range calls {
			call()
		}
	}
}

func (m *mixedTrace) killMachine(name string) func() {
	var hit []types.UID
	revive := m.machines.Kill(name)
	for _, pod := range m.machines.Pods() {
		if pod.Spec.NodeName == name && pod.Labels[guestcluster.NodeLabel] != "" {
			hit = append(hit, types.UID(pod.Labels[guestcluster.InstanceUIDLabel]))
		}
	}
	onMachine := func(i *v1alpha1.ClusterInstance) bool { return slices.Contains(hit, i.UID) }
	return inOrder(revive, m.breakWhere(broker.Unreachable, onMachine))
}

func (m *mixedTrace) killHost(address string) func() {
	m.power(address, false)
	claim := m.lab.Machine(address).Claim
	onHost := func(i *v1alpha1.ClusterInstance) bool { return claim != nil && claim.ConsumerUID == i.UID }
	return inOrder(func() { m.power(address, true) }, m.breakWhere(broker.Unreachable, onHost))
}
