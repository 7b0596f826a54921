package broker_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/tektoncd/pipeline/pkg/apis/pipeline"
	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

// mixedTrace runs pools of several types together, under faults that last. All its choices follow from one seed.
type mixedTrace struct {
	*hostWorld
	random    *rand.Rand
	machines  *broker.Nodes
	poolNames []string
	// cores is the namespace's budget, or 0. Each cluster of type pod or custom counts one core.
	cores int
	// faults are in effect, by their kind and target.
	faults   map[faultKey]lastingFault
	runsFail atomic.Bool
	// starving is by pool. A new fault or a restart may undo what a pool has done for a lease, and clears it.
	starving map[string]starvation
	// idleSince has the members that keep an instance although no member of their group lacks one.
	idleSince map[types.UID]time.Time
	named     int
	counts    map[string]int
}

var (
	tracedHosts = []string{hostA, hostB, hostC}
	strategies  = []v1alpha1.UpdateStrategy{v1alpha1.UpdateOnReplenish, v1alpha1.UpdateRecreate}
)

const (
	traceSteps = 26
	// aftermath is how long a trace goes on without a new fault.
	aftermath = time.Hour
	// teardown is how long a cluster of type custom takes to be deprovisioned.
	teardown = 10 * time.Minute
)

func pick[T comparable](m *mixedTrace, choices ...T) T { return choices[m.random.IntN(len(choices))] }

// playMixedTrace draws the pools and a few kinds of faults, so that each of those kinds occurs often.
func playMixedTrace(t *testing.T, seed uint64, totals *traceTotals) {
	m := newMixedTrace(t, seed)
	began := time.Now()
	defer func() { totals.add(m.counts) }()
	m.open(openings[seed%uint64(len(openings))])
	// A budget would excuse the loss of a spare in the opening, so it begins only now.
	if m.cores > 0 {
		m.budget(m.cores)
		m.log(fmt.Sprint("the budget is ", m.cores))
	}
	m.addPools()
	kinds := slices.Sorted(maps.Keys(faultKinds))
	m.random.Shuffle(len(kinds), func(a, b int) { kinds[a], kinds[b] = kinds[b], kinds[a] })
	kinds = kinds[:pick(m, 2, 3, 5, 8)]
	busy := pick(m, 2, 5)
	for range traceSteps {
		roll := m.random.IntN(10)
		switch {
		case roll == 0: // this fault meets the provisioning that a burst of requests causes
			for range 3 {
				m.requestClusters()
			}
			m.pass(20 * time.Second)
			m.inject(pick(m, kinds...))
			m.pass(20 * time.Minute)
		case roll < busy:
			m.requestClusters()
		case roll < 8:
			m.inject(pick(m, kinds...))
		default:
			m.administer()
		}
		m.pass(pick(m, time.Second, 7*time.Second, 20*time.Second, time.Minute, 5*time.Minute, 20*time.Minute))
	}
	// A virtual day takes as long as several other traces.
	if seed%32 == 0 {
		m.pass(longestFault)
		m.requestClusters()
	}
	m.pass(aftermath)
	m.counts["virtual hours"] += int(time.Since(began).Round(time.Hour).Hours())
	m.finish()
}

func newMixedTrace(t *testing.T, seed uint64) *mixedTrace {
	m := &mixedTrace{
		hostWorld: newHostWorld(t, broker.NewLab(t), nil), random: rand.New(rand.NewPCG(seed, 0)),
		faults: map[faultKey]lastingFault{}, starving: map[string]starvation{}, counts: map[string]int{"traces": 1},
		idleSince: map[types.UID]time.Time{},
	}
	m.auditWithBystanders()
	podWorld{m.world}.enable()
	m.guests.HaveNode.Store(true)
	m.machines = broker.StartNodes(t, m.server, m.namespace, pick(m, 1, 4, 4), "a", "b", "c")
	m.tekton.Script(func(_, attempt string) broker.Act {
		if strings.HasPrefix(attempt, "deprovision-") {
			return broker.Act{Delay: teardown}
		}
		return broker.Act{Work: m.provision}
	})
	m.cores = pick(m, 0, 0, 3, 6)
	m.set = m.start()
	m.inventory(tracedHosts...)
	return m
}

// addPools gives the trace up to three pools, with that of its opening.
func (m *mixedTrace) addPools() {
	if len(m.poolNames) == 0 {
		m.addPool(v1alpha1.TypePod, nil)
	}
	for range pick(m, 0, 1, 2) {
		m.addPool(pick(m, v1alpha1.TypeHost, v1alpha1.TypeHost, v1alpha1.TypePod, v1alpha1.TypePod, v1alpha1.TypeCustom), nil)
	}
}

// addPool draws a pool of some type. If edit is not nil, it changes the spec first.
func (m *mixedTrace) addPool(kind v1alpha1.ClusterType, edit func(*v1alpha1.ClusterPoolSpec)) {
	spec := broker.HostPool(pick[int32](m, 2, 3, 5), 1)
	spec.Type, spec.WarmSpares, spec.MaxConcurrent = kind, m.random.Int32N(spec.MaxSize+1), pick[int32](m, 1, 3)
	spec.Provisioning = &v1alpha1.Provisioning{KeepFailed: pick(m, nil, duration(time.Hour))}
	switch kind {
	case v1alpha1.TypePod:
		spec.Template = v1alpha1.ClusterTemplate{Cores: 1, Pod: &v1alpha1.PodTemplate{Image: "example.org/node:v1"}}
	case v1alpha1.TypeCustom:
		spec.Template = v1alpha1.ClusterTemplate{Cores: 1}
		spec.Provisioning = &v1alpha1.Provisioning{Pipeline: broker.Pipeline, DeprovisionPipeline: broker.DeprovisionPipeline}
	}
	spec.UpdateStrategy = pick(m, strategies...)
	if edit != nil {
		edit(&spec)
	}
	pool := &v1alpha1.ClusterPool{ObjectMeta: metav1.ObjectMeta{Name: m.newName(string(kind))}, Spec: spec}
	m.wrote(m.pools.Create(m.t.Context(), pool, metav1.CreateOptions{}))
	m.poolNames = append(m.poolNames, pool.Name)
	m.log(fmt.Sprintf("pool %s has maxSize %d, warmSpares %d and maxConcurrent %d",
		pool.Name, spec.MaxSize, spec.WarmSpares, spec.MaxConcurrent))
}

func (m *mixedTrace) newName(prefix string) string {
	m.named++
	return fmt.Sprint(prefix, m.named)
}

func (m *mixedTrace) log(step string) { m.t.Log(time.Now().Format(time.Stamp), step) }

// requestClusters creates a lease, or a group of two.
func (m *mixedTrace) requestClusters() { m.requestGroup(pick[int32](m, 1, 1, 1, 1, 2)) }

func (m *mixedTrace) requestGroup(members int32) {
	run := m.newName("run")
	holder := m.holder(run)
	for n := range members {
		l := m.lease(fmt.Sprint(run, "-", n), func(s *v1alpha1.ClusterLeaseSpec) {
			s.PoolRef.Name, s.HolderRef = pick(m, m.poolNames...), holder
			s.TTL, s.AcquireTimeout = duration(pick(m, 3*time.Minute, 10*time.Minute, time.Hour)), duration(2*time.Hour)
			if members > 1 {
				s.GroupSize = members
			}
		})
		m.log(fmt.Sprintf("lease %s asks pool %s for %s", l.Name, l.Spec.PoolRef.Name, l.Spec.TTL.Duration.Duration))
	}
	m.counts[fmt.Sprint("requests for ", members)]++
}

// administer does something that is no fault.
func (m *mixedTrace) administer() {
	pool := pick(m, m.poolNames...)
	action := pick(m, "scale", "scale", "template", "template", "undo", "strategy", "budget", "recover", "restart")
	m.counts["action: "+action]++
	m.log(action + " " + pool)
	switch action {
	case "scale":
		m.editPool(pool, fmt.Sprintf(`{"spec": {"warmSpares": %d}}`, pick(m, 0, 1, 2)))
	case "template":
		m.editPool(pool, fmt.Sprintf(`{"spec": {"template": {"labels": {"revision": %q}}}}`, m.newName("r")))
		delete(m.starving, pool) // the pool deletes what it is provisioning
	case "undo":
		m.editPool(pool, `{"spec": {"template": {"labels": null}}}`)
		delete(m.starving, pool)
	case "strategy":
		m.editPool(pool, fmt.Sprintf(`{"spec": {"updateStrategy": %q}}`, pick(m, strategies...)))
		delete(m.starving, pool)
	case "budget":
		if m.cores > 0 {
			m.cores = pick(m, 2, 3, 6)
			m.changeBudget(m.cores)
		}
	case "recover":
		m.recoverHosts()
	case "restart":
		if !m.has(controllerDown) {
			m.set.Stop()
			m.restart()
		}
	}
}

// restart starts the controllers after they were stopped.
func (m *mixedTrace) restart() {
	m.recorder.ControllersStart()
	m.set = m.start()
	clear(m.starving)
}

func (m *mixedTrace) recoverHosts() {
	for _, h := range m.snapshot().hosts {
		if h.Status.Phase == v1alpha1.HostQuarantined {
			m.patchHost(h.Spec.Address,
				fmt.Sprintf(`{"metadata": {"annotations": {%q: %q}}}`, guestcluster.RetryResetAnnotation, h.Spec.MachineID))
		}
	}
}

// pass lets time go by. It ends the faults that are due, and checks every minute that leases are served.
func (m *mixedTrace) pass(d time.Duration) {
	events := m.server.Kube.CoreV1().Events(m.namespace)
	for end := time.Now().Add(d); time.Now().Before(end); m.requireService() {
		step := min(time.Until(end), time.Minute)
		for _, f := range m.faults {
			step = min(step, time.Until(f.end))
		}
		time.Sleep(step)
		m.repairUntil(time.Now())
		// The API in memory never expires Events, and the controllers list them.
		m.must(events.DeleteCollection(m.t.Context(), metav1.DeleteOptions{}, metav1.ListOptions{}))
	}
}

// finish ends every fault, and requires that the waiting leases are served and that everything can be deleted.
func (m *mixedTrace) finish() {
	m.repairUntil(time.Now().Add(forever))
	m.recoverHosts()
	m.pass(serviceBound + time.Minute)
	audit := m.recorder.Audit()
	m.counts["leases served"] += audit.Served()
	for cause, n := range audit.Causes {
		m.counts["cause: "+cause] += n
	}
	m.tekton.Script(nil)
	m.pass(teardown)
	m.deleteAll()
}

// provision simulates a step that takes over a minute, and needs its own pod and those of the cluster to run.
func (m *mixedTrace) provision(ctx context.Context, run *pipelinev1.PipelineRun) error {
	pods, instance := m.server.Kube.CoreV1().Pods(run.Namespace), run.Labels[guestcluster.InstanceUIDLabel]
	owner := metav1.NewControllerRef(run, pipelinev1.SchemeGroupVersion.WithKind("PipelineRun"))
	step := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{
		Name: run.Name + "-pod", OwnerReferences: []metav1.OwnerReference{*owner},
		Labels: map[string]string{guestcluster.InstanceUIDLabel: instance, pipeline.PipelineRunLabelKey: run.Name},
	}}
	_, err := pods.Create(ctx, step, metav1.CreateOptions{})
	if err != nil {
		return err
	}
	defer func() { _ = pods.Delete(ctx, step.Name, metav1.DeleteOptions{}) }() // it may be gone
	return wait.PollUntilContextCancel(ctx, 83*time.Second, false, func(ctx context.Context) (bool, error) {
		_, err := pods.Get(ctx, step.Name, metav1.GetOptions{})
		stalled := slices.ContainsFunc(m.machines.Pods(), func(pod corev1.Pod) bool {
			runs := pod.Status.Phase == corev1.PodRunning && !m.machines.IsDead(pod.Spec.NodeName)
			return pod.Labels[guestcluster.InstanceUIDLabel] == instance && !runs
		})
		if err != nil || stalled {
			return false, err
		}
		hostIsOff := slices.ContainsFunc(tracedHosts, func(address string) bool {
			host := m.lab.Machine(address)
			claimed := host.Claim != nil && string(host.Claim.ConsumerUID) == instance
			return claimed && host.Problem != nil
		})
		if hostIsOff || m.runsFail.Load() {
			return false, errors.New("the simulated step has failed")
		}
		return true, nil
	})
}

// traceTotals adds up what happened in all traces.
type traceTotals struct {
	mu     sync.Mutex
	counts map[string]int
}

func (s *traceTotals) add(counts map[string]int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for name, n := range counts {
		s.counts[name] += n
	}
}

func (s *traceTotals) print() {
	for _, name := range slices.Sorted(maps.Keys(s.counts)) {
		fmt.Printf("%8d %s\n", s.counts[name], name)
	}
}
