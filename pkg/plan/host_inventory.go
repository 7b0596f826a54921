package plan

import (
	"cmp"
	"fmt"
	"strings"

	"opdev.io/guestcluster/internal/base/plural"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// CountHosts counts Hosts by phase. One without a status is Checking.
func CountHosts(hosts []*v1alpha1.Host) map[v1alpha1.HostPhase]int32 {
	counts := map[v1alpha1.HostPhase]int32{}
	for _, h := range hosts {
		counts[cmp.Or(h.Status.Phase, v1alpha1.HostChecking)]++
	}
	return counts
}

// InventoryStatus returns a copy of the inventory with its current status.
// Blocked is what prevents its sync or its checks, or nil.
func InventoryStatus(inventory *v1alpha1.HostInventory, hosts []*v1alpha1.Host, sync HostSync, blocked *v1alpha1.HostProblem) *v1alpha1.HostInventory {
	v, counts := inventory.DeepCopy(), CountHosts(hosts)
	v.Status = v1alpha1.HostInventoryStatus{
		TotalHosts: int32(len(hosts)), AvailableHosts: counts[v1alpha1.HostAvailable], InUseHosts: counts[v1alpha1.HostInUse],
		UnavailableHosts: counts[v1alpha1.HostUnavailable], QuarantinedHosts: counts[v1alpha1.HostQuarantined],
		Conditions: v.Status.Conditions,
	}
	switch {
	case blocked != nil:
		v.MarkReady(blocked.Reason, blocked.Message)
	case v.DeletionTimestamp != nil:
		v.MarkReady(v1alpha1.ReasonRemovalPending, fmt.Sprintf("%s in use and %s being reset: release the leases and delete the pools and Clusters that use this inventory",
			plural.Count(counts[v1alpha1.HostInUse], "host is", "hosts are"),
			plural.Count(counts[v1alpha1.HostResetting], "is", "are")))
	case v.Spec.Paused:
		v.MarkReady(v1alpha1.ReasonHostPaused, "the inventory is paused")
	case len(sync.Problems) > 0:
		v.MarkReady(v1alpha1.ReasonInventoryInvalid, strings.Join(sync.Problems, "; "))
	default:
		v.MarkReady(v1alpha1.ReasonInventoryReady, "every entry has a Host")
	}
	return v
}
