package plan

import (
	"cmp"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"opdev.io/guestcluster/internal/base/clusterapi"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	infrav1 "opdev.io/guestcluster/pkg/apis/infrastructure/v1alpha1"
)

// TemplateInventories names the inventories in which a template's machines would look for hosts:
// its own, or else those of the Clusters that use it. Cluster API makes these its owners.
func TemplateInventories(t *infrav1.SSHMachineTemplate, clusters []*infrav1.SSHCluster) (names []string) {
	if ref := t.Spec.Template.Spec.InventoryRef; ref != nil {
		return []string{ref.Name}
	}
	for _, c := range clusters {
		cluster := clusterapi.Owner(c, "Cluster")
		owns := func(ref metav1.OwnerReference) bool { return ref.UID == cluster.UID }
		if c.Spec.InventoryRef != nil && slices.ContainsFunc(t.OwnerReferences, owns) && !slices.Contains(names, c.Spec.InventoryRef.Name) {
			names = append(names, c.Spec.InventoryRef.Name)
		}
	}
	return names
}

// TemplateStatus describes the least that a machine of the template gets from any of the hosts.
// Hosts count in every phase, so that the capacity does not change with their use.
func TemplateStatus(t *infrav1.SSHMachineTemplate, hosts []*v1alpha1.Host) (status infrav1.SSHMachineTemplateStatus) {
	selector, err := namespaceSelector((*v1alpha1.NamespaceSelector)(cmp.Or(t.Spec.Template.Spec.HostSelector, &v1alpha1.HostSelector{})))
	if err != nil {
		return status // each machine reports it
	}
	var cpus, memory, storage []int64
	var architectures []string
	for _, h := range hosts {
		info := h.Status.NodeInfo
		if info == nil || info.CPUs == 0 || info.MemoryMiB == 0 || h.DeletionTimestamp != nil || !selector.Matches(labels.Set(h.Labels)) {
			continue
		}
		nodeFS := cmp.Or(info.NodeFS, &v1alpha1.HostFileSystem{CapacityMiB: info.RootVolumeGiB << 10})
		cpus, memory, storage = append(cpus, int64(info.CPUs)), append(memory, info.MemoryMiB), append(storage, nodeFS.CapacityMiB)
		architectures = append(architectures, info.Architecture)
	}
	if len(cpus) == 0 {
		return status
	}
	status.Capacity = infrav1.MachineCapacity{CPU: fmt.Sprint(slices.Min(cpus)), Memory: capacityQuantity(slices.Min(memory)), EphemeralStorage: capacityQuantity(slices.Min(storage))}
	status.NodeInfo.OperatingSystem = "linux"
	if len(slices.Compact(architectures)) == 1 {
		status.NodeInfo.Architecture = architectures[0]
	}
	return status
}

// capacityQuantity formats a size in MiB; empty for an unknown one.
func capacityQuantity(n int64) string {
	if n == 0 {
		return ""
	}
	return resource.NewQuantity(n<<20, resource.BinarySI).String()
}
