package plan

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"

	"opdev.io/guestcluster/internal/base/clusterapi"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	infrav1 "opdev.io/guestcluster/pkg/apis/infrastructure/v1alpha1"
)

// reuseWait is how long a host waits after its reset for the next machine of the same owner. Cluster API creates
// that machine only when the old one is gone, and after health checks that it repeats every 15 seconds.
const reuseWait = 3 * time.Minute

// machineOwner names the control plane or the MachineDeployment that replaces a machine. It is empty for any other.
func machineOwner(m *infrav1.SSHMachine) string {
	switch {
	case m.Labels[clusterapi.ControlPlaneNameLabel] != "":
		return "control plane " + m.Labels[clusterapi.ControlPlaneNameLabel]
	case m.Labels[clusterapi.DeploymentNameLabel] != "":
		return "MachineDeployment " + m.Labels[clusterapi.DeploymentNameLabel]
	}
	return ""
}

// LastMachine returns what the machine's host must record before it is released.
func (f MachineFacts) LastMachine() *v1alpha1.HostLastMachine {
	m, before := f.Machine, lastMachine(f.Host)
	if before.UID == m.ConsumerUID() {
		return before
	}
	provisioned, clusterStays := m.Status.Initialization.Provisioned, f.Cluster.DeletionTimestamp == nil
	last := &v1alpha1.HostLastMachine{UID: m.ConsumerUID()}
	if provisioned {
		if clusterStays {
			last.Owner = machineOwner(m)
		}
		return last
	}
	last.FailedBootstraps = before.FailedBootstraps
	if meta.FindStatusCondition(m.Status.Conditions, infrav1.ConditionBootstrapped) != nil {
		last.FailedBootstraps++
	}
	last.LeaveEtcd = clusterStays && isControlPlane(m) && m.Status.Run != nil
	return last
}

func lastMachine(h *v1alpha1.Host) *v1alpha1.HostLastMachine {
	return cmp.Or(h.Status.LastMachine, &v1alpha1.HostLastMachine{})
}

func isControlPlane(m *infrav1.SSHMachine) bool {
	return m.Status.HostRequest != nil && m.Status.HostRequest.Role == v1alpha1.HostRoleControlPlane
}

// awaitedOwner names the owner for whose next machine a free host waits. It is empty if anyone may have the host.
func awaitedOwner(h *v1alpha1.Host, now time.Time) string {
	last := lastMachine(h)
	if last.ResetTime == nil || now.Sub(last.ResetTime.Time).Abs() >= reuseWait {
		return ""
	}
	return last.Owner
}

// reuse gives the hosts that wait for an owner to its machines. It returns the requests that still have no host.
func (a *HostAllocation) reuse(waiting []*hostRequest, byOwner map[string][]*v1alpha1.Host) (unserved []*hostRequest) {
	if len(byOwner) == 0 {
		return waiting
	}
	for _, r := range waiting {
		supply := newHostSupply(byOwner[r.owner])
		found := supply.take(r.needs)
		if found == nil {
			unserved = append(unserved, r)
			continue
		}
		a.Grants = append(a.Grants, HostGrant{Consumer: r.consumer, Reserve: found})
		byOwner[r.owner] = supply.remaining()
	}
	return unserved
}

// reuseMessage names a host that a request could have if it did not wait for an owner.
func reuseMessage(waiting []*hostRequest, free []*v1alpha1.Host, byOwner map[string][]*v1alpha1.Host) string {
	for _, h := range free {
		owner := lastMachine(h).Owner
		wanted := func(r *hostRequest) bool { return r.matches(h) }
		if slices.Contains(byOwner[owner], h) && slices.ContainsFunc(waiting, wanted) {
			return fmt.Sprintf("Host %s is withheld for the next machine of %s, for up to 3 minutes", h.Name, owner)
		}
	}
	return ""
}

// preferControlPlanes moves the requests of each Cluster's control planes ahead of those of its workers, and tells
// the workers which hosts to leave. A worker is often created first, because control planes join one after another.
func (d HostDemand) preferControlPlanes(waiting []*hostRequest, inventory string, hosts []*v1alpha1.Host,
	machines []*infrav1.SSHMachine) {
	oldestWorker, missing := map[string]time.Time{}, map[string][]hostNeed{}
	for _, r := range waiting {
		if r.cluster == "" || r.needs[0].role != v1alpha1.HostRoleWorker {
			continue
		}
		oldest, known := oldestWorker[r.cluster]
		if !known || r.since.Before(oldest) {
			oldestWorker[r.cluster] = r.since
		}
	}
	for _, c := range d.Clusters {
		_, workerWaits := oldestWorker[c.Name]
		if workerWaits {
			missing[c.Name] = missingControlPlanes(c, inventory, hosts, machines)
		}
	}
	for _, r := range waiting {
		oldest, known := oldestWorker[r.cluster]
		switch {
		case !known:
		case r.needs[0].role == v1alpha1.HostRoleWorker:
			r.leaves = missing[r.cluster]
		case !r.since.Before(oldest):
			r.since = oldest.Add(-time.Nanosecond)
		}
	}
}

// missingControlPlanes returns the hosts that a Cluster's control plane may still ask for, by failure domain.
// Cluster API fills the domains evenly, but in no known order. So with five replicas in three, each needs two.
func missingControlPlanes(c *clusterapi.Cluster, inventory string, hosts []*v1alpha1.Host,
	machines []*infrav1.SSHMachine) (needs []hostNeed) {
	var newest *infrav1.SSHMachine
	missing, placed := c.Status.ControlPlane.DesiredReplicas, map[string]int{}
	for _, m := range machines {
		if !isControlPlane(m) || m.Labels[clusterapi.ClusterNameLabel] != c.Name {
			continue
		}
		if newest == nil || newest.CreationTimestamp.Before(&m.CreationTimestamp) {
			newest = m
		}
		hasHost := m.Status.HostRef != nil || MachineHost(m, hosts...) != nil
		if hasHost && m.DeletionTimestamp == nil {
			missing--
			placed[m.Status.HostRequest.FailureDomain]++
		}
	}
	if newest == nil || missing <= 0 {
		return nil
	}
	request, err := machineRequest(newest, newest.Status.HostRequest)
	if err != nil || MachineInventory(newest) != inventory {
		return nil
	}
	domains := slices.DeleteFunc(slices.Clone(c.Status.FailureDomains), func(d infrav1.FailureDomain) bool {
		return d.ControlPlane == nil || !*d.ControlPlane
	})
	for _, domain := range domains {
		share := (c.Status.ControlPlane.DesiredReplicas + len(domains) - 1) / len(domains)
		need := request.needs[0]
		need.zone, need.count = &domain.Name, min(share-placed[domain.Name], missing)
		if need.count > 0 {
			needs = append(needs, need)
		}
	}
	return needs
}

// takeLeaving is take for a worker, which must leave as many hosts to control planes as they could get without it.
func (s *hostSupply) takeLeaving(needs, leaves []hostNeed) []HostReservation {
	trial := newHostSupply(s.remaining())
	needs = slices.Clone(needs)
	for _, need := range leaves {
		need.count = min(need.count, len(trial.candidatesFor(need)))
		needs = append(needs, need)
	}
	found := trial.take(needs)
	if found == nil {
		return nil
	}
	s.withhold([]*v1alpha1.Host{found[0].Host})
	return found[:1]
}
