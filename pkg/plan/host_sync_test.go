package plan

import (
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/util/validation"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestSyncHosts(t *testing.T) {
	v := testInventory(4)
	v.Spec.Hosts[0].Labels = map[string]v1alpha1.LabelValue{"old": "x"}
	hosts := availableHosts(v)
	claimFor(hosts[1], "a")
	for n := range 2 {
		v.Spec.Hosts[n].Labels, v.Spec.Hosts[n].KubernetesVersion, v.Spec.Hosts[n].Paused = map[string]v1alpha1.LabelValue{"zone": "b"}, "v1.35.0", true
	}
	v.Spec.Hosts[2].Labels = map[string]v1alpha1.LabelValue{"zone": "not valid"}
	v.Spec.Hosts = append(v.Spec.Hosts[:3], testEntry("2001:db8::1"), testEntry("2001:DB8:0::1"))

	sync := SyncHosts(v, hosts)
	if len(sync.Create) != 1 || len(sync.Update) != 2 || len(sync.Problems) != 2 || !slices.Equal(sync.Delete, hosts[3:]) {
		t.Fatalf("sync is %+v", sync)
	}
	if h := sync.Update[0].To; h.Labels["zone"] != "b" || h.Labels["old"] != "" || h.Labels[guestcluster.GroupName+"/cpus"] == "" || h.Spec.KubernetesVersion != "v1.35.0" {
		t.Errorf("the free host has labels %v and version %q", h.Labels, h.Spec.KubernetesVersion)
	}
	if h := sync.Update[1].To; h.Labels["zone"] != "" || h.Spec.KubernetesVersion != "" || !h.Spec.Paused {
		t.Errorf("the host in use has labels %v and settings %+v", h.Labels, h.Spec.HostSettings)
	}
	v.Spec.Paused = true
	if sync := SyncHosts(v, hosts); len(sync.Create)+len(sync.Update)+len(sync.Delete) > 0 {
		t.Errorf("a paused inventory is synced: %+v", sync)
	}
}

// Stored Hosts are found by name: another name would delete them.
func TestHostNameIsStable(t *testing.T) {
	if got, want := hostName("lab", testEntry("192.0.2.10").SSHAddress), "lab-192-0-2-10-759f4f73"; got != want {
		t.Errorf("name is %s, want %s", got, want)
	}
}

func FuzzHostName(f *testing.F) {
	for _, address := range []string{"::", "Lab_1.Example.com.", strings.Repeat("a.", 126)} {
		f.Add(address)
	}
	f.Fuzz(func(t *testing.T, address string) {
		if name := hostName("a.b", testEntry(address).SSHAddress); len(validation.IsDNS1123Label(name)) > 0 {
			t.Errorf("%q is no DNS label", name)
		}
	})
}
