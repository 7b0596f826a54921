package broker

import (
	"cmp"
	"slices"
	"time"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// fact is something that can be true of an object for a time.
type fact int

const (
	// These are facts of an instance.
	isServing fact = iota // it has been Ready, and has neither failed nor been deleted
	isSpare               // it is also unclaimed
	isCordoned
	isOnDrainedHost

	// These are facts of a pool.
	isUnpaused
	canCreate
	hasSurplus
	hasUnservedLease
	isFull
	leasesNeedAllSlots
	cannotProvision

	// exceedsBudget is true of the namespace if its clusters and its waiting leases need more than the budget.
	exceedsBudget
)

type factOf struct {
	fact   fact
	object types.UID
}

// cluster is what has happened to an instance for which a run was created.
type cluster struct {
	// started is the creation of its first provisioning run, and setupStarted that of its first setup run.
	started, setupStarted time.Time
	// failed is when its status first had a failure.
	failed time.Time
	// runFailed is set if its latest run has failed or was deleted before its end.
	runFailed bool
	// lostPart is set if one of its node pods, VMs, disks or hosted clusters has ended.
	lostPart bool
	// inputsChanged is set if its inventory has got another version of Kubernetes.
	inputsChanged bool
}

// evidence is what the simulated world has shown, as far as it justifies the destruction of a cluster.
// None of it comes from a reason or a message of the controller.
type evidence struct {
	facts    map[factOf]timeline
	clusters map[types.UID]*cluster
	// everyInstance has the last revision of each, also of those that are gone.
	everyInstance map[types.UID]*v1alpha1.ClusterInstance
	pods          map[types.UID]*corev1.Pod
	nodes         map[string]*corev1.Node
	inventories   map[types.UID]*v1alpha1.HostInventory
	// activeRuns has the PipelineRuns that exist and have not ended.
	activeRuns map[types.UID]bool
	// heartbeats has the time at which each lease was created or last renewed.
	heartbeats map[types.UID]time.Time
	ttls       map[types.UID]*v1alpha1.Duration
	// budget is the namespace's limit of cores, or nil.
	budget *int64
	// yields has the last unhealthy spare that each pool has lost to a lease.
	yields map[shortage]yield
	// soundTemplates has the last template of each pool that its owner has not broken.
	soundTemplates map[types.UID]v1alpha1.ClusterTemplate
}

func newEvidence() evidence {
	return evidence{
		facts: map[factOf]timeline{}, clusters: map[types.UID]*cluster{}, pods: map[types.UID]*corev1.Pod{},
		everyInstance: map[types.UID]*v1alpha1.ClusterInstance{}, nodes: map[string]*corev1.Node{},
		activeRuns: map[types.UID]bool{}, heartbeats: map[types.UID]time.Time{}, yields: map[shortage]yield{},
		inventories: map[types.UID]*v1alpha1.HostInventory{}, ttls: map[types.UID]*v1alpha1.Duration{},
		soundTemplates: map[types.UID]v1alpha1.ClusterTemplate{},
	}
}

// gather records what a revision shows. The other checks have already stored its object.
func (a *Audit) gather(r Revision) (err error) {
	switch r.Resource {
	case "pods":
		err = see(r, a.seePod)
	case "nodes":
		err = see(r, func(n *corev1.Node, _ bool) { a.nodes[n.Name] = n })
	case "resourcequotas":
		err = see(r, a.seeQuota)
	case "pipelineruns":
		return see(r, a.seeOutcome)
	case MachineGVR.Resource, RunningGVR.Resource, HostedGVR.Resource, NodePoolGVR.Resource, "persistentvolumeclaims":
		if r.Gone || r.Object.GetDeletionTimestamp() != nil {
			a.clusterOf(r.Object).lostPart = true
		}
	case "clusterpools", "clusterinstances", "clusterleases", "hosts":
	default:
		return nil
	}
	for _, i := range a.instances {
		a.noteInstance(i)
	}
	for _, p := range a.pools {
		a.notePool(p)
	}
	a.note(exceedsBudget, "", a.budget != nil && a.wantedCores() > *a.budget)
	return err
}

func (a *Audit) note(f fact, object types.UID, holds bool) {
	a.facts[factOf{f, object}] = a.facts[factOf{f, object}].with(holds, a.now)
}

func instanceUID(child metav1.Object) types.UID {
	return types.UID(cmp.Or(child.GetLabels()[guestcluster.InstanceUIDLabel], child.GetLabels()[guestcluster.EndpointLabel]))
}

// clusterOf returns the record of a child's instance. Without a run, that is one which nothing else reads.
func (a *Audit) clusterOf(child metav1.Object) *cluster {
	return cmp.Or(a.clusters[instanceUID(child)], &cluster{})
}

func (a *Audit) seePod(pod *corev1.Pod, gone bool) {
	if pod.Labels[guestcluster.NodeLabel]+pod.Labels[guestcluster.EndpointLabel] == "" {
		return
	}
	a.pods[pod.UID] = pod
	exited := slices.ContainsFunc(pod.Status.ContainerStatuses, func(c corev1.ContainerStatus) bool {
		return c.State.Terminated != nil
	})
	ending := exited || pod.DeletionTimestamp != nil || pod.Status.Phase == corev1.PodFailed
	if gone || ending {
		a.clusterOf(pod).lostPart = true
	}
	if gone {
		delete(a.pods, pod.UID)
	}
}

func (a *Audit) seeQuota(quota *corev1.ResourceQuota, gone bool) {
	a.budget = nil
	cores, limited := quota.Spec.Hard["requests."+guestcluster.GroupName+"/cpu"]
	if limited && !gone {
		a.budget = new(cores.Value())
	}
}

func (a *Audit) seeOutcome(run *pipelinev1.PipelineRun, gone bool) {
	_, known := a.activeRuns[run.UID]
	wasActive := a.activeRuns[run.UID]
	deleted := gone || run.DeletionTimestamp != nil
	a.activeRuns[run.UID] = !deleted && !run.IsDone()
	i := a.instances[instanceUID(run)]
	if i == nil {
		return
	}
	c := cmp.Or(a.clusters[i.UID], &cluster{started: a.now})
	a.clusters[i.UID] = c
	switch {
	case !known && hookOf(run) != "":
		c.runFailed, c.setupStarted = false, cmp.Or(c.setupStarted, a.now)
	case !known:
		c.runFailed, c.lostPart = false, a.lacksNodePod(i) // each attempt gets new node pods
	case wasActive && !a.activeRuns[run.UID]:
		c.runFailed = !run.IsSuccessful()
	}
}

func (a *Audit) lacksNodePod(i *v1alpha1.ClusterInstance) bool {
	staying := slices.DeleteFunc(a.podsOf(i), func(pod *corev1.Pod) bool { return pod.DeletionTimestamp != nil })
	return len(staying) < len(i.NodePodNames())
}

func (a *Audit) podsOf(i *v1alpha1.ClusterInstance) (found []*corev1.Pod) {
	for _, pod := range a.pods {
		if instanceUID(pod) == i.UID {
			found = append(found, pod)
		}
	}
	return found
}

func isLive(i *v1alpha1.ClusterInstance) bool { return i.DeletionTimestamp == nil && !i.IsFailed() }

func poolUID(i *v1alpha1.ClusterInstance) types.UID {
	return cmp.Or(i.Spec.PoolRef, &v1alpha1.OwnerPool{}).UID
}

func (a *Audit) noteInstance(i *v1alpha1.ClusterInstance) {
	a.everyInstance[i.UID] = i
	serving := isLive(i) && i.Status.ReadyTime != nil
	a.note(isServing, i.UID, serving)
	a.note(isSpare, i.UID, serving && i.Spec.ClaimRef == nil)
	a.note(isCordoned, i.UID, a.hasSchedulableNode() && slices.ContainsFunc(a.podsOf(i), func(pod *corev1.Pod) bool {
		node := a.nodes[pod.Spec.NodeName]
		return node != nil && node.Spec.Unschedulable
	}))
	drained := false
	for _, h := range a.hosts {
		if h.Spec.ConsumerRef != nil && h.Spec.ConsumerRef.UID == i.UID {
			drained = drained || h.Spec.Drain
		}
	}
	a.note(isOnDrainedHost, i.UID, drained)
}

func (a *Audit) hasSchedulableNode() bool {
	for _, node := range a.nodes {
		if !node.Spec.Unschedulable && isReadyNode(node) {
			return true
		}
	}
	return false
}

func (a *Audit) notePool(p *v1alpha1.ClusterPool) {
	var total, live, serving, leased, available int32
	failing := false
	for _, i := range a.instances {
		if poolUID(i) != p.UID {
			continue
		}
		total++
		failing = failing || a.failsToProvision(i)
		if !isLive(i) {
			continue
		}
		live++
		if i.Status.ReadyTime != nil {
			serving++
		}
		if i.Spec.ClaimRef != nil {
			leased++
		} else if i.IsReady() {
			available++
		}
	}
	if p.Annotations[BrokenAnnotation] == "" {
		a.soundTemplates[p.UID] = p.Spec.Template
	}
	waiting := int32(len(a.unservedBy(p)))
	wanted := min(max(p.Spec.MinSize, leased+waiting+p.Spec.WarmSpares), p.Spec.MaxSize)
	a.note(hasSurplus, p.UID, serving > wanted || live > p.Spec.MaxSize)
	a.note(hasUnservedLease, p.UID, waiting > available)
	a.note(isFull, p.UID, total >= p.Spec.MaxSize)
	a.note(leasesNeedAllSlots, p.UID, leased+waiting >= p.Spec.MaxSize)
	a.note(cannotProvision, p.UID, failing)
	a.note(isUnpaused, p.UID, !p.Spec.Paused)
	a.note(canCreate, p.UID, !p.Spec.Paused && p.Status.NextAttemptTime == nil) // that time is set while the breaker is open
}

// failsToProvision reports whether a new instance has failed, or lacks a machine or hosts.
func (a *Audit) failsToProvision(i *v1alpha1.ClusterInstance) bool {
	if i.Status.ReadyTime != nil {
		return false
	}
	_, claimed := a.hostsOf(i)
	lacksHosts := i.Spec.Template.Host != nil && claimed == 0
	lacksMachine := slices.ContainsFunc(a.podsOf(i), func(pod *corev1.Pod) bool {
		node := a.nodes[pod.Spec.NodeName]
		return node == nil || !isReadyNode(node)
	})
	lacksRoom := lacksHosts || lacksMachine || a.lacksNodePod(i)
	return lacksRoom || i.IsFailed()
}

// AwaitsGroup reports whether a member of a group has an instance, and is not bound yet.
func AwaitsGroup(l *v1alpha1.ClusterLease) bool {
	unbound := l.Wanted() && l.Status.BoundTime == nil
	return unbound && l.Spec.GroupSize > 1 && l.Status.InstanceRef != nil
}

// IsQueued reports whether a lease waits for a cluster, and not for its group.
func IsQueued(l *v1alpha1.ClusterLease) bool {
	admitted := l.Spec.GroupSize <= 1 || meta.IsStatusConditionTrue(l.Status.Conditions, v1alpha1.ConditionGroupAdmitted)
	waits := l.Wanted() && l.Status.BoundTime == nil
	return waits && admitted && !AwaitsGroup(l)
}

func (a *Audit) unservedBy(p *v1alpha1.ClusterPool) (leases []types.UID) {
	for _, l := range a.leases {
		unserved := IsQueued(l) && a.served[l.UID] == ""
		if unserved && l.PoolName() == p.Name {
			leases = append(leases, l.UID)
		}
	}
	return leases
}

// wantedCores adds up the clusters that exist, and a new one for each lease that waits and has a slot.
func (a *Audit) wantedCores() (cores int64) {
	size := func(t v1alpha1.ClusterTemplate) int64 {
		return int64(t.Cores * (cmp.Or(t.Pod, &v1alpha1.PodTemplate{}).Workers + 1))
	}
	started := map[types.UID]int{}
	for _, i := range a.instances {
		if a.clusters[i.UID] != nil || len(a.podsOf(i)) > 0 {
			cores += size(i.Spec.Template)
			started[poolUID(i)]++
		}
	}
	for _, p := range a.pools {
		slots := max(int(p.Spec.MaxSize)-started[p.UID], 0)
		cores += int64(min(len(a.unservedBy(p)), slots)) * size(p.Spec.Template)
	}
	return cores
}
