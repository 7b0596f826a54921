package topology

import (
	"cmp"

	"k8s.io/apimachinery/pkg/api/resource"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// Defaults of the VMs of types crc and hcp.
const (
	DefaultVMCores  = 4
	DefaultVMMemory = "14Gi"
	DefaultCRCDisk  = "80Gi"
	DefaultHCPDisk  = "32Gi"
	DefaultHCPNodes = 1
)

// maxBytes keeps sums of sizes from overflowing. It is 256Ti.
const maxBytes = 1 << 48

// Size is what an instance counts against its namespace's budget. Memory and Storage are in bytes.
type Size struct{ MilliCPU, Memory, Storage int64 }

// SizeOf returns the size of an instance: zero for a type that uses nothing of the management cluster.
func SizeOf(kind v1alpha1.ClusterType, t *v1alpha1.ClusterTemplate) Size {
	if size := Of(kind).Size; size != nil {
		return size(t)
	}
	return Size{}
}

func crcSize(t *v1alpha1.ClusterTemplate) Size {
	return nodesSize(t, 1, DefaultVMCores, DefaultVMMemory, DefaultCRCDisk)
}

// hcpSize leaves out the control plane, whose size HyperShift decides.
func hcpSize(t *v1alpha1.ClusterTemplate) Size {
	return nodesSize(t, cmp.Or(t.NodePoolReplicas, DefaultHCPNodes), DefaultVMCores, DefaultVMMemory, DefaultHCPDisk)
}

// podSize has storage only with a diskLimit, which each node also requests.
func podSize(t *v1alpha1.ClusterTemplate) Size {
	cores, memory := PodNodeSize(t)
	pod := cmp.Or(t.Pod, &v1alpha1.PodTemplate{})
	disk := cmp.Or(pod.DiskLimit, &resource.Quantity{}).DeepCopy()
	return nodesSize(t, pod.Workers+1, cores, memory.String(), disk.String())
}

// customSize is what the template declares: only the pool's owner knows what its Pipeline creates.
func customSize(t *v1alpha1.ClusterTemplate) Size { return nodesSize(t, 1, 0, "0", "0") }

// nodesSize is the total of nodes that each have the template's size, or else these defaults.
func nodesSize(t *v1alpha1.ClusterTemplate, nodes, cores int32, memory, disk string) Size {
	total := func(each *resource.Quantity, otherwise string) int64 {
		if each == nil {
			each = new(resource.MustParse(otherwise))
		}
		if each.AsApproximateFloat64()*float64(nodes) > maxBytes {
			return maxBytes
		}
		return each.Value() * int64(nodes)
	}
	return Size{MilliCPU: 1000 * int64(cmp.Or(t.Cores, cores)) * int64(nodes), Memory: total(t.Memory, memory), Storage: total(t.RootVolumeSize, disk)}
}
