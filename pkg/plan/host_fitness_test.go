package plan

import (
	"crypto/sha256"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	infrav1 "opdev.io/guestcluster/pkg/apis/infrastructure/v1alpha1"
)

func blockedNetwork(traffic string) *v1alpha1.HostNetwork {
	return &v1alpha1.HostNetwork{Resolvers: []string{"192.0.2.53"}, Blocked: []v1alpha1.BlockedTraffic{{Traffic: traffic, Firewall: "ufw"}}}
}

func TestAllocationFindsASuitableSetWheneverOneExists(t *testing.T) {
	for seed := range uint64(300) {
		random := rand.New(rand.NewPCG(seed, 0))
		v, workers := testInventory(1+random.IntN(6)), random.IntN(4)
		hosts := availableHosts(v)
		var onlyControlPlanes, onlyWorkers, both int
		cannot := map[*v1alpha1.Host]v1alpha1.HostRole{}
		for _, h := range hosts {
			switch random.IntN(3) {
			case 0:
				h.Status.NodeInfo.CPUs, cannot[h], onlyWorkers = 1, v1alpha1.HostRoleControlPlane, onlyWorkers+1
			case 1:
				h.Status.NodeInfo.Network, cannot[h], onlyControlPlanes = blockedNetwork("10250/tcp"), v1alpha1.HostRoleWorker, onlyControlPlanes+1
			default:
				both++
			}
		}
		exists := (onlyControlPlanes > 0 && onlyWorkers+both >= workers) || (both > 0 && onlyWorkers+both > workers)
		i := hostInstance("a", workers)
		grants := HostDemand{}.AllocateHosts(v, hosts, []*v1alpha1.ClusterInstance{i}, hostNow).Grants
		if shortage := HostShortage(i.Spec.Template.Host, v, hosts); (len(grants) == 1) != exists || (shortage == "") != exists {
			t.Fatalf("seed %d: a set exists: %t; %d grants; %q", seed, exists, len(grants), shortage)
		}
		for _, grant := range grants {
			for _, r := range grant.Reserve {
				if cannot[r.Host] == r.Role {
					t.Fatalf("seed %d: %s became %s", seed, r.Host.Name, r.Role)
				}
			}
		}
	}
}

func TestEachPoolJudgesAHostByItsOwnPatches(t *testing.T) {
	v := testInventory(1)
	hosts := availableHosts(v)
	hosts[0].Status.NodeInfo.ImageFS = &v1alpha1.HostFileSystem{CapacityMiB: 100000, AvailableMiB: 12000}
	plain, patched := hostInstance("a", 0), hostInstance("b", 0)
	patched.Spec.Template.Host.KubeadmPatches = "{kind: KubeletConfiguration, evictionHard: {imagefs.available: 1%}}"
	if grants := (HostDemand{}).AllocateHosts(v, hosts, []*v1alpha1.ClusterInstance{plain, patched}, hostNow).Grants; len(grants) != 1 || grants[0].Consumer.Name != "b" {
		t.Errorf("%+v", grants)
	}
	_, waiting := HostsOf(plain, v, hosts)
	want := "Host " + hosts[0].Name + " cannot be ControlPlane: the disk of /var/lib/containerd has 12000 of 100000 MiB free"
	if shortage := HostShortage(plain.Spec.Template.Host, v, hosts); !strings.Contains(shortage, want) || !strings.Contains(waiting, "(matching: 1 unsuitable); "+want) {
		t.Errorf("%s\n%s", shortage, waiting)
	}
	if limits := (HostFacts{Host: hosts[0]}).Limits(); !strings.Contains(limits, "as ControlPlane or Worker") || strings.Count(limits, "12000") != 1 {
		t.Error(limits)
	}
	if limits := availableFacts().Limits(); limits != "" {
		t.Error(limits)
	}
}

func TestUnsuitableHostsFitIntoAMessage(t *testing.T) {
	v, i := testInventory(40), hostInstance("a", 2)
	hosts := availableHosts(v)
	for n, h := range hosts {
		if h.Status.NodeInfo.Network = blockedNetwork("10250/tcp"); n == 0 {
			h.Status.NodeInfo.CPUs = 1
		}
	}
	_, waiting := HostsOf(i, v, hosts)
	if len(waiting) > 1024 || !strings.Contains(waiting, hosts[0].Name+" cannot be Worker: its firewall") || !strings.Contains(waiting, "other unsuitable Hosts: ") {
		t.Error(waiting)
	}
}

func TestFirewallIsDescribedOnceAndInFull(t *testing.T) {
	const tunnel = ", and 8473/udp if the cluster's hosts are in several subnets"
	for traffic, want := range map[string]string{
		"6443/tcp 10250/tcp 2379/tcp 8473/udp forward": "ControlPlane or Worker: its firewall (ufw) blocks 6443/tcp, 10250/tcp, the forwarding of pod traffic: allow that" + tunnel,
		"10250/tcp 8473/udp":                           "Worker: its firewall (ufw) blocks 10250/tcp: allow that" + tunnel,
		"6443/tcp":                                     "ControlPlane: its firewall (ufw) blocks 6443/tcp: allow that",
		"8473/udp":                                     "",
	} {
		f, network := availableFacts(), &v1alpha1.HostNetwork{Resolvers: []string{"192.0.2.53"}}
		for one := range strings.FieldsSeq(traffic) {
			network.Blocked = append(network.Blocked, v1alpha1.BlockedTraffic{Traffic: one, Firewall: "ufw"})
		}
		f.Host.Status.NodeInfo.Network = network
		if _, got, _ := strings.Cut(f.Limits(), "the host as "); got != want {
			t.Errorf("%s: %q", traffic, got)
		}
	}
}

func TestOccupiedHostIsNotJudgedByTheNetworkOfItsOccupant(t *testing.T) {
	f := availableFacts()
	f.Host.Status.NodeInfo.Network = &v1alpha1.HostNetwork{Addresses: []string{"192.0.2.1/24", "10.244.0.1/24"}, Resolvers: []string{"192.0.2.53"}}
	for _, problem := range []*v1alpha1.HostProblem{nil, {Reason: v1alpha1.ReasonHostOccupied}} {
		f.Host.Status.LastCheck.Problem = problem
		_, waiting := HostsOf(hostInstance("a", 0), f.Inventory, []*v1alpha1.Host{f.Host})
		if judged := problem == nil; (f.Limits() != "") != judged || strings.Contains(waiting, "too few hosts match") != judged {
			t.Errorf("with the problem %v: %q, %q", problem, f.Limits(), waiting)
		}
	}
}

func TestManifestsMayReplaceTheResolver(t *testing.T) {
	v, template := testInventory(1), &v1alpha1.HostTemplate{}
	hosts := availableHosts(v)
	hosts[0].Status.NodeInfo.Network = &v1alpha1.HostNetwork{}
	if shortage := HostShortage(template, v, hosts); !strings.Contains(shortage, "/etc/resolv.conf") {
		t.Error(shortage)
	}
	template.ManifestsRef = &v1alpha1.LocalReference{Name: "dns"}
	if shortage := HostShortage(template, v, hosts); shortage != "" {
		t.Error(shortage)
	}
}

func TestMachineWaitsForAHostThatMeetsItsRequirements(t *testing.T) {
	v, m := testInventory(1), &infrav1.SSHMachine{}
	hosts := availableHosts(v)
	hosts[0].Status.NodeInfo.CPUs = 1
	m.Status.HostRequest = &infrav1.HostRequest{Role: v1alpha1.HostRoleControlPlane}
	for _, requirements := range []*infrav1.HostRequirements{nil, {CPUs: 2}} {
		m.Status.HostRequest.Requirements = requirements
		if waiting := MachineWaiting(m, v, hosts); strings.Contains(waiting, "1 of the 2 CPUs") != (requirements != nil) {
			t.Error(waiting)
		}
	}
}

func TestOlderHostsKeepTheirRuleAndPassItOn(t *testing.T) {
	for name, c := range map[string]struct {
		info v1alpha1.HostNodeInfo
		want v1alpha1.NodeAddressSource
	}{
		"listed by its address": {v1alpha1.HostNodeInfo{InternalIP: "h0000"}, v1alpha1.NodeAddressFromSSH},
		"one network":           {v1alpha1.HostNodeInfo{InternalIP: "192.0.2.1", Network: &v1alpha1.HostNetwork{SSHIP: "192.0.2.1"}}, v1alpha1.NodeAddressFromSSH},
		"two networks":          {v1alpha1.HostNodeInfo{InternalIP: "192.0.2.1", Network: &v1alpha1.HostNetwork{SSHIP: "198.51.100.1"}}, v1alpha1.NodeAddressFromDefaultRoute},
		"not checked since":     {v1alpha1.HostNodeInfo{InternalIP: "192.0.2.1"}, v1alpha1.NodeAddressFromDefaultRoute},
	} {
		older := availableFacts()
		if !older.CheckTarget().FollowsSSH() {
			t.Fatal("the Host of a new inventory uses the default route")
		}
		older.Host.Spec.NodeAddressSource, older.Host.Status.NodeInfo = "", &c.info
		target := older.CheckTarget()
		older.Host.Status.LastCheck.Inputs = fmt.Sprintf("%.8x", sha256.Sum256(fmt.Appendf(nil, "%v %v false", target.Server, target.Bastion))) // as the first release stored it
		sync := SyncHosts(testInventory(2), []*v1alpha1.Host{older.Host})
		if got := sync.Create[0].Spec.NodeAddressSource; got != c.want || len(sync.Update) > 0 || older.CheckTarget().FollowsSSH() || !older.checked() {
			t.Errorf("%s: a new Host gets %s; updates: %+v", name, got, sync.Update)
		}
	}
}

func TestNodeAddressChangesOnlyBetweenConsumers(t *testing.T) {
	f := availableFacts()
	before := f.Host.Status.NodeInfo.InternalIP
	f.Inventory.Spec.Hosts[0].NodeAddress = "192.0.2.9"
	free := HostFacts{Inventory: f.Inventory, Host: SyncHosts(f.Inventory, []*v1alpha1.Host{f.Host}).Update[0].To}
	if free.State().Phase != v1alpha1.HostChecking || free.CheckTarget().NodeAddress != "192.0.2.9" {
		t.Errorf("%+v, %+v", free.State(), free.CheckTarget())
	}
	claimFor(f.Host, "a")
	if updates := SyncHosts(f.Inventory, []*v1alpha1.Host{f.Host}).Update; len(updates) > 0 || hostjob.NewNodeTarget(f.Inventory, f.Host).NodeAddress != before {
		t.Errorf("the address of a claimed host changed: %+v", updates)
	}
	f.Host.RequestReset(v1alpha1.HostResetNormal)
	f.Host = SyncHosts(f.Inventory, []*v1alpha1.Host{f.Host}).Update[0].To
	for reported, want := range map[string]v1alpha1.HostPhase{before: v1alpha1.HostChecking, "192.0.2.9": v1alpha1.HostAvailable} {
		reset := HostFacts{Inventory: f.Inventory, Host: f.EndReset(&hostjob.Report{NodeInfo: &v1alpha1.HostNodeInfo{InternalIP: reported}}, "", false, hostNow)}
		if got := reset.State().Phase; got != want {
			t.Errorf("after a reset that reports %s, the Host is %s", reported, got)
		}
	}
}

func TestInventoryKeepsTheEarlierRuleWhenItIsRecreated(t *testing.T) {
	const key = "guestcluster.opdev.io/node-address-source"
	f := availableFacts()
	f.Inventory.Annotations = map[string]string{key: "DefaultRoute"}
	if got := SyncHosts(f.Inventory, nil).Create[0].Spec.NodeAddressSource; got != v1alpha1.NodeAddressFromDefaultRoute {
		t.Errorf("a new Host gets %s", got)
	}
	if updates := SyncHosts(f.Inventory, []*v1alpha1.Host{f.Host}).Update; len(updates) != 1 {
		t.Errorf("a free Host gets %d updates", len(updates))
	} else if free := (HostFacts{Inventory: f.Inventory, Host: updates[0].To}); free.State().Phase != v1alpha1.HostChecking || free.CheckTarget().FollowsSSH() {
		t.Errorf("%+v, %+v", free.State(), free.CheckTarget())
	}
	claimFor(f.Host, "a")
	if updates := SyncHosts(f.Inventory, []*v1alpha1.Host{f.Host}).Update; len(updates) > 0 {
		t.Errorf("a claimed Host changed: %+v", updates)
	}
	f.Inventory.Annotations[key] = "default"
	if problems := SyncHosts(f.Inventory, nil).Problems; len(problems) != 1 || !strings.Contains(problems[0], "DefaultRoute or SSH") {
		t.Errorf("%q", problems)
	}
}
