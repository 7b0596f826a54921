package broker_test

import (
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

const (
	// promptBound is how long a pool with sound capacity may serve none of its leases.
	// It allows for the eviction from a dead machine, and for provisioning.
	promptBound = 15 * time.Minute
	// serviceBound applies instead while something has to time out first. It adds the time until an
	// unhealthy spare gives way, and the longest backoff of the circuit breaker or of a host's check.
	serviceBound = 40 * time.Minute
)

// starvation is a time in which a pool could have served a lease, and has served none.
type starvation struct {
	since time.Time
	bound time.Duration
}

// traceState is the objects of a trace at one time.
type traceState struct {
	trace     *mixedTrace
	pools     []v1alpha1.ClusterPool
	instances []v1alpha1.ClusterInstance
	leases    []v1alpha1.ClusterLease
	hosts     []v1alpha1.Host
	pods      []corev1.Pod
}

func (m *mixedTrace) snapshot() traceState {
	ctx, all := m.t.Context(), metav1.ListOptions{}
	pools, err := m.pools.List(ctx, all)
	m.must(err)
	instances, err := m.instances.List(ctx, all)
	m.must(err)
	hosts, err := m.hosts.List(ctx, all)
	m.must(err)
	return traceState{trace: m, pools: pools.Items, instances: instances.Items, hosts: hosts.Items, pods: m.machines.Pods()}
}

func isWaiting(l v1alpha1.ClusterLease) bool {
	return l.Wanted() && l.Status.BoundTime == nil && !broker.AwaitsGroup(&l)
}

// requireService fails the trace if a pool has had a lease and sound capacity for too long, and has bound none.
func (m *mixedTrace) requireService() {
	if m.has(controllerDown) {
		clear(m.starving)
		clear(m.idleSince)
		return
	}
	leases, err := m.leases.List(m.t.Context(), metav1.ListOptions{})
	m.must(err)
	m.requireWholeGroups(leases.Items)
	if !slices.ContainsFunc(leases.Items, isWaiting) {
		clear(m.starving)
		return
	}
	s := m.snapshot()
	s.leases = leases.Items
	for _, p := range s.pools {
		known, starving := m.starving[p.Name]
		since, bound := known.since, max(known.bound, s.bound(p))
		served := slices.ContainsFunc(s.leases, func(l v1alpha1.ClusterLease) bool {
			claimedSince := l.Status.ClaimedTime != nil && l.Status.ClaimedTime.Add(time.Second).After(since)
			return claimedSince && l.PoolName() == p.Name
		})
		switch {
		case !s.mustServe(p):
			delete(m.starving, p.Name)
		case served || !starving:
			m.starving[p.Name] = starvation{time.Now(), s.bound(p)}
		case time.Since(since) <= bound:
			m.starving[p.Name] = starvation{since, bound}
		default:
			m.t.Fatalf("invariant broken: pool %s has sound capacity, and has served no lease since %s\n%s",
				p.Name, since.Format(time.Stamp), s)
		}
	}
}

// bound adds a teardown while one is under way, because a lease may need its slot or its part of the budget.
func (s traceState) bound(p v1alpha1.ClusterPool) time.Duration {
	tearsDown := slices.ContainsFunc(s.instances, func(i v1alpha1.ClusterInstance) bool {
		ending := i.DeletionTimestamp != nil || i.IsFailed()
		return ending && i.Spec.Type == v1alpha1.TypeCustom
	})
	if tearsDown {
		return s.boundWithoutTeardown(p) + teardown
	}
	return s.boundWithoutTeardown(p)
}

func (s traceState) boundWithoutTeardown(p v1alpha1.ClusterPool) time.Duration {
	withheld := slices.ContainsFunc(s.instances, func(i v1alpha1.ClusterInstance) bool {
		return i.Spec.PoolRef.UID == p.UID && meta.IsStatusConditionFalse(i.Status.Conditions, v1alpha1.ConditionGuestAPIReachable)
	})
	backsOff := p.Status.NextAttemptTime != nil || p.Spec.Type == v1alpha1.TypeHost
	full := p.Spec.Type == v1alpha1.TypePod && s.trace.machines.Room(s.pods) == 0
	switch {
	case withheld && full: // If the room of one degraded spare does not help, the next follows after an hour.
		return serviceBound + time.Hour
	case withheld || backsOff:
		return serviceBound
	}
	return promptBound
}

// mustServe reports whether a pool has a lease that no documented rule makes wait.
func (s traceState) mustServe(p v1alpha1.ClusterPool) bool {
	waiting := slices.DeleteFunc(slices.Clone(s.leases), func(l v1alpha1.ClusterLease) bool { return !isWaiting(l) })
	ofPool := func(l v1alpha1.ClusterLease) bool { return l.PoolName() == p.Name }
	if slices.ContainsFunc(waiting, func(l v1alpha1.ClusterLease) bool { return broker.IsQueued(&l) }) {
		queued := slices.ContainsFunc(waiting, func(l v1alpha1.ClusterLease) bool { return ofPool(l) && broker.IsQueued(&l) })
		return queued && (s.hasSoundSpare(p) || s.capacity(p) > 0)
	}
	// Only groups wait, so one must be admitted if each pool has room for two clusters.
	tight := slices.ContainsFunc(s.pools, func(p v1alpha1.ClusterPool) bool { return s.capacity(p) < 2 })
	return !tight && slices.ContainsFunc(waiting, ofPool)
}

func isSpareOf(p v1alpha1.ClusterPool, i v1alpha1.ClusterInstance) bool {
	live := i.DeletionTimestamp == nil && !i.IsFailed()
	spare := live && i.Spec.ClaimRef == nil && i.Status.ReadyTime != nil
	return spare && i.Spec.PoolRef.UID == p.UID
}

func (s traceState) has(i v1alpha1.ClusterInstance, fault broker.GuestFault) bool {
	return s.trace.guests.Has(broker.GuestHost(&i), fault)
}

func (s traceState) hasSoundSpare(p v1alpha1.ClusterPool) bool {
	return slices.ContainsFunc(s.instances, func(i v1alpha1.ClusterInstance) bool {
		broken := s.has(i, broker.Unreachable) || s.has(i, broker.Degraded)
		outdated := !equality.Semantic.DeepEqual(p.Spec.Template, i.Spec.Template)
		withheld := broken || (outdated && p.Spec.UpdateStrategy == v1alpha1.UpdateRecreate)
		return isSpareOf(p, i) && !withheld
	})
}

// capacity counts the clusters that a pool could create for its leases, after deleting what must give way to them.
func (s traceState) capacity(p v1alpha1.ClusterPool) int {
	stopped := p.Spec.Paused || p.Annotations[broker.BrokenAnnotation] != ""
	cannotCreate := stopped || s.trace.has(networkOutage) || s.trace.has(failingRuns)
	if cannotCreate || s.awaitsStep(p) {
		return 0
	}
	slots := int(p.Spec.MaxSize)
	for _, i := range s.instances {
		if i.Spec.PoolRef.UID == p.UID && s.stays(i) {
			slots--
		}
	}
	switch p.Spec.Type {
	case v1alpha1.TypeHost:
		return min(slots, s.usableHosts(p))
	case v1alpha1.TypePod:
		slots = min(slots, s.machineRoom(p))
	}
	if s.trace.cores > 0 {
		return min(slots, s.budgetRoom(p))
	}
	return slots
}

// stalledPods returns the pods of an instance that are on a dead machine. A step's pod also counts if it has no machine.
func (s traceState) stalledPods(instance types.UID) (nodes, steps int) {
	for _, pod := range s.pods {
		dead, isNode := s.trace.machines.IsDead(pod.Spec.NodeName), pod.Labels[guestcluster.NodeLabel] != ""
		switch {
		case pod.Labels[guestcluster.InstanceUIDLabel] != string(instance):
		case isNode && dead:
			nodes++
		case isNode:
		case dead || pod.Spec.NodeName == "":
			steps++
		}
	}
	return nodes, steps
}

// stays reports whether an instance keeps its slot and its budget: it is leased, or its node pod cannot terminate.
func (s traceState) stays(i v1alpha1.ClusterInstance) bool {
	nodes, _ := s.stalledPods(i.UID)
	return i.Spec.ClaimRef != nil || nodes > 0
}

// awaitsStep reports whether the step of a pool's instance lacks its machine. Its run then waits until its timeout.
func (s traceState) awaitsStep(p v1alpha1.ClusterPool) bool {
	return slices.ContainsFunc(s.instances, func(i v1alpha1.ClusterInstance) bool {
		nodes, steps := s.stalledPods(i.UID)
		waits := steps > 0 && nodes == 0 && !i.IsFailed()
		return waits && i.Spec.PoolRef.UID == p.UID
	})
}

// machineRoom includes the room of the pool's new instances and degraded spares. Unreachable and kept guests keep theirs.
func (s traceState) machineRoom(p v1alpha1.ClusterPool) int {
	return s.trace.machines.Room(slices.DeleteFunc(slices.Clone(s.pods), func(pod corev1.Pod) bool {
		return slices.ContainsFunc(s.instances, func(i v1alpha1.ClusterInstance) bool {
			keeps := i.Spec.ClaimRef != nil || i.IsKept() || s.has(i, broker.Unreachable)
			own := i.Spec.PoolRef.UID == p.UID && metav1.IsControlledBy(&pod, &i)
			return own && !keeps
		})
	}))
}

// budgetRoom leaves out the spares of paused pools, and the room that the leases of other pools may have reserved.
func (s traceState) budgetRoom(p v1alpha1.ClusterPool) int {
	room := s.trace.cores
	for _, other := range s.pools {
		cores := int(other.Spec.Template.Cores)
		for _, i := range s.instances {
			keeps := s.stays(i) || other.Spec.Paused
			if keeps && i.Spec.PoolRef.UID == other.UID {
				room -= cores
			}
		}
		for _, l := range s.leases {
			rival := other.UID != p.UID && l.PoolName() == other.Name
			if rival && broker.IsQueued(&l) {
				room -= cores
			}
		}
	}
	return room
}

// usableHosts counts those that work and need no administrator, unless a lease or another pool has them.
func (s traceState) usableHosts(p v1alpha1.ClusterPool) (usable int) {
	// An unhealthy spare may keep its host while another host has not been reached by its reset.
	resetting := slices.ContainsFunc(s.hosts, func(h v1alpha1.Host) bool {
		reset := h.Spec.Reset
		return reset != nil && (reset.Failure == nil || reset.Failure.Reason == v1alpha1.ReasonHostUnreachable)
	})
	for _, h := range s.hosts {
		off := s.trace.lab.Machine(h.Spec.Address).Problem != nil
		out := off || h.Spec.Drain || h.Status.Phase == v1alpha1.HostQuarantined
		if h.Spec.Claim != nil {
			_, steps := s.stalledPods(h.Spec.Claim.ConsumerUID)
			out = out || steps > 0
		}
		taken := h.Spec.ConsumerRef != nil && slices.ContainsFunc(s.instances, func(i v1alpha1.ClusterInstance) bool {
			keeps := i.Spec.ClaimRef != nil || (i.Spec.PoolRef.UID != p.UID && !i.IsKept())
			keeps = keeps || (resetting && isSpareOf(p, i))
			return keeps && i.UID == h.Spec.ConsumerRef.UID
		})
		if !out && !taken {
			usable++
		}
	}
	return usable
}

func (s traceState) String() string {
	var lines []string
	for _, i := range s.instances {
		lines = append(lines, fmt.Sprintf("instance %s, leased %t: %s", i.Name, i.Spec.ClaimRef != nil, readyText(&i)))
	}
	for _, l := range s.leases {
		if isWaiting(l) {
			lines = append(lines, fmt.Sprintf("lease %s of %s: %s", l.Name, l.PoolName(), l.Status.BoundMessage()))
		}
	}
	for _, h := range s.hosts {
		lines = append(lines, fmt.Sprintf("host %s: %s %v", h.Spec.Address, h.Status.Phase, h.Spec.ConsumerRef))
	}
	for _, pod := range s.pods {
		lines = append(lines, fmt.Sprintf("pod %s on %q, deleted at %v", pod.Name, pod.Spec.NodeName, pod.DeletionTimestamp))
	}
	return strings.Join(lines, "\n")
}
