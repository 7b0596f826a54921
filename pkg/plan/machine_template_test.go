package plan

import (
	"math/rand/v2"
	"slices"
	"testing"

	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	infrav1 "opdev.io/guestcluster/pkg/apis/infrastructure/v1alpha1"
)

// The capacity is the least of the matching, checked Hosts, and the architecture is theirs or absent.
func TestTemplateStatusProperties(t *testing.T) {
	template := &infrav1.SSHMachineTemplate{}
	template.Spec.Template.Spec.HostSelector = &v1alpha1.HostSelector{MatchLabels: map[string]v1alpha1.LabelValue{"role": "worker"}}
	for seed := range uint64(300) {
		r := rand.New(rand.NewPCG(seed, 0))
		var hosts []*v1alpha1.Host
		var cpus, memory, disk []int64
		var architectures []string
		for range r.IntN(6) {
			h := &v1alpha1.Host{}
			info := &v1alpha1.HostNodeInfo{CPUs: 1 + r.Int32N(64), MemoryMiB: 1 + r.Int64N(1<<20), RootVolumeGiB: 1 + r.Int64N(500), Architecture: []string{"amd64", "arm64"}[r.IntN(2)]}
			size := info.RootVolumeGiB << 30
			if r.IntN(2) == 0 {
				info.NodeFS = &v1alpha1.HostFileSystem{CapacityMiB: 1 + r.Int64N(1<<19)}
				size = info.NodeFS.CapacityMiB << 20
			}
			h.Labels, h.Status.NodeInfo, h.Status.Phase = map[string]string{"role": "worker"}, info, []v1alpha1.HostPhase{v1alpha1.HostAvailable, v1alpha1.HostInUse}[r.IntN(2)]
			switch hosts = append(hosts, h); r.IntN(6) {
			case 0:
				h.Labels = nil
			case 1:
				h.Status.NodeInfo = nil
			case 2:
				h.DeletionTimestamp = &metav1.Time{}
			default:
				cpus, memory, disk = append(cpus, int64(info.CPUs)), append(memory, info.MemoryMiB<<20), append(disk, size)
				architectures = append(architectures, info.Architecture)
			}
		}
		got := TemplateStatus(template, hosts)
		if len(cpus) == 0 {
			if got != (infrav1.SSHMachineTemplateStatus{}) {
				t.Errorf("seed %d: no Host matches, but got %+v", seed, got)
			}
			continue
		}
		value := func(quantity string) int64 { return new(resource.MustParse(quantity)).Value() }
		if c := got.Capacity; value(c.CPU) != slices.Min(cpus) || value(c.Memory) != slices.Min(memory) || value(c.EphemeralStorage) != slices.Min(disk) {
			t.Errorf("seed %d: got %+v for %v, %v and %v", seed, c, cpus, memory, disk)
		}
		want := infrav1.MachineNodeInfo{OperatingSystem: "linux"}
		if len(slices.Compact(architectures)) == 1 {
			want.Architecture = architectures[0]
		}
		if got.NodeInfo != want {
			t.Errorf("seed %d: got %+v, want %+v", seed, got.NodeInfo, want)
		}
	}
}

func TestTemplateInventories(t *testing.T) {
	owner := func(uid types.UID) metav1.OwnerReference {
		return metav1.OwnerReference{APIVersion: "cluster.x-k8s.io/v1beta2", Kind: "Cluster", UID: uid}
	}
	var clusters []*infrav1.SSHCluster
	for _, c := range [][2]string{{"a", "lab"}, {"b", "lab"}, {"c", "rack"}, {"d", ""}, {"other", "other"}} {
		cluster := &infrav1.SSHCluster{ObjectMeta: metav1.ObjectMeta{OwnerReferences: []metav1.OwnerReference{owner(types.UID(c[0]))}}}
		if c[1] != "" {
			cluster.Spec.InventoryRef = &v1alpha1.LocalReference{Name: c[1]}
		}
		clusters = append(clusters, cluster)
	}
	template := &infrav1.SSHMachineTemplate{}
	check := func(want ...string) {
		t.Helper()
		if got := TemplateInventories(template, clusters); !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	check()
	template.OwnerReferences = []metav1.OwnerReference{owner("a"), owner("b"), owner("c"), owner("d")}
	check("lab", "rack")
	template.Spec.Template.Spec.InventoryRef = &v1alpha1.LocalReference{Name: "own"}
	check("own")
}
