package plan

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/internal/base/clusterapi"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	infrav1 "opdev.io/guestcluster/pkg/apis/infrastructure/v1alpha1"
)

// waitingMachine has asked the test inventory for a worker. Its UID is its name.
func waitingMachine(name, zone string) *infrav1.SSHMachine {
	m := &infrav1.SSHMachine{ObjectMeta: metav1.ObjectMeta{Name: name, UID: types.UID(name), CreationTimestamp: metav1.NewTime(hostNow), Finalizers: []string{infrav1.MachineFinalizer}}}
	m.Status.HostRequest = &infrav1.HostRequest{InventoryRef: v1alpha1.LocalReference{Name: "lab"}, Role: v1alpha1.HostRoleWorker, KubernetesVersion: "v1.36.3", FailureDomain: zone}
	m.MarkReady(v1alpha1.ReasonWaitingForHosts, "")
	return m
}

// Machines and instances compete under stale caches and partial writes.
func TestMachinesShareAnInventory(t *testing.T) {
	zones := []string{"", "a", "b"}
	for seed := range uint64(500) {
		r := rand.New(rand.NewPCG(seed, 0))
		w := newHostWorld(r.IntN(8), hostInstance("instance", r.IntN(3)))
		for _, h := range w.hosts {
			h.Labels["zone"], h.Spec.KubernetesVersion = zones[r.IntN(3)], []v1alpha1.ReleaseVersion{"", "1.36.3", "1.35.0"}[r.IntN(3)]
		}
		for n := range r.IntN(6) {
			w.machines = append(w.machines, waitingMachine(fmt.Sprint("m", n), zones[r.IntN(3)]))
			w.machines[n].MarkPaused(r.IntN(5) == 0)
		}
		var snapshots [][]*v1alpha1.Host
		for n := range 8 {
			snapshots = append(snapshots, slices.Clone(w.hosts))
			w.step(snapshots[r.IntN(n+1)], r.IntN(3))
		}
		w.settle(t)
		for _, m := range w.machines {
			zone, reserved, free := m.Status.HostRequest.FailureDomain, 0, 0
			for _, h := range w.hosts {
				fits := (zone == "" || zone == h.Labels["zone"]) && h.Spec.KubernetesVersion != "1.35.0" && !meta.IsStatusConditionTrue(m.Status.Conditions, infrav1.ConditionPaused)
				switch own := MachineHost(m, h) != nil; {
				case own && !fits:
					t.Fatalf("seed %d: %s must not get %s", seed, m.Name, h.Name)
				case own:
					reserved++
				case fits && hostIsFree(h):
					free++
				}
			}
			if reserved > 1 || (reserved == 0 && free > 0) {
				t.Fatalf("seed %d: %s has %d hosts, and %d that fit are free", seed, m.Name, reserved, free)
			}
		}
	}
}

func TestMachinePriority(t *testing.T) {
	w := newHostWorld(1, hostInstance("a", 0))
	w.hosts[0].Labels["gpu"] = ""
	for _, name := range []string{"d", "c", "b"} {
		m := waitingMachine(name, "")
		m.Spec.HostSelector = hasLabel("gpu")
		w.machines = append(w.machines, m)
	}
	w.machines[2].DeletionTimestamp = &metav1.Time{}
	if got := w.settle(t); got != "c" {
		t.Errorf("%s got the host, want the most specific selector with the smallest name that is not deleted", got)
	}
}

func randomMachineFacts(r *rand.Rand) MachineFacts {
	m, owner, cluster := waitingMachine("m", ""), &clusterapi.Machine{}, &clusterapi.Cluster{}
	owner.Spec.Bootstrap.DataSecretName, cluster.Status.Initialization.InfrastructureProvisioned = "data", true
	f := MachineFacts{Machine: m, Owner: owner, Cluster: cluster}
	for _, change := range []func(){
		func() { m.DeletionTimestamp = &metav1.Time{} },
		func() { owner.DeletionTimestamp = &metav1.Time{} },
		func() { m.Finalizers = nil },
		func() { metav1.SetMetaDataAnnotation(&m.ObjectMeta, clusterapi.PausedAnnotation, "") },
		func() { metav1.SetMetaDataAnnotation(&m.ObjectMeta, clusterapi.DeleteForMoveAnnotation, "") },
		func() { m.Spec.ProviderID = "id" },
		func() { owner.Spec.ProviderID = "id" },
		func() { m.Status.HostRef = &v1alpha1.HostReference{} },
		func() { m.Status.Run = &v1alpha1.RunStatus{UID: []types.UID{"", "run"}[r.IntN(2)]} },
		func() {
			m.MarkBootstrapped([]v1alpha1.Reason{v1alpha1.ReasonProvisioned, v1alpha1.ReasonRunFailed}[r.IntN(2)], "")
		},
		func() { owner.Spec.Bootstrap.DataSecretName = "" },
		func() { cluster.Spec.Paused = true },
		func() { f.Owner = nil },
		func() { f.Cluster = nil },
		func() { f.Host = &v1alpha1.Host{} },
		func() { f.Terminating = true },
		func() { m.Status.ConsumerUID = "original" },
		func() {
			h := &v1alpha1.Host{}
			h.Spec.ConsumerRef = &v1alpha1.HostConsumer{UID: "earlier"}
			f.Named = append(f.Named, h)
		},
		func() { cluster.DeletionTimestamp = &metav1.Time{} },
		func() { f.Peers = append(f.Peers, peerMachine("node", nil)) },
		func() { f.Peers = append(f.Peers, peerMachine("", nil)) },
		func() { f.Peers = append(f.Peers, peerMachine("node", &metav1.Time{})) },
	} {
		if r.IntN(4) == 0 {
			change()
		}
	}
	cluster.Status.Initialization.ControlPlaneInitialized = r.IntN(4) > 0
	if r.IntN(4) > 0 {
		owner.Labels = map[string]string{clusterapi.ControlPlaneLabel: ""}
	}
	return f
}

func peerMachine(node string, deleted *metav1.Time) *clusterapi.Machine {
	peer := &clusterapi.Machine{ObjectMeta: metav1.ObjectMeta{DeletionTimestamp: deleted}}
	peer.Status.NodeRef.Name = node
	return peer
}

func TestMachineStepsAreSafe(t *testing.T) {
	seen, kept := map[MachineStep]bool{}, 0
	for seed := range uint64(50000) {
		f := randomMachineFacts(rand.New(rand.NewPCG(seed, 0)))
		m, step := f.Machine, f.Next().Step
		seen[step] = true
		deleting := m.DeletionTimestamp != nil
		active := f.Owner != nil && f.Cluster != nil && !f.Cluster.Spec.Paused && !metav1.HasAnnotation(m.ObjectMeta, clusterapi.PausedAnnotation) && m.Finalizers != nil
		fresh := active && !deleting && f.Owner.Spec.Bootstrap.DataSecretName != "" && meta.FindStatusCondition(m.Status.Conditions, infrav1.ConditionBootstrapped) == nil
		allowed, restricted := map[MachineStep]bool{
			MachineRelease:          active && deleting && (m.Status.HostRef == nil || f.Owner.DeletionTimestamp != nil) && !metav1.HasAnnotation(m.ObjectMeta, clusterapi.DeleteForMoveAnnotation),
			MachineAbandon:          deleting,
			MachineRequestHost:      fresh && m.Spec.ProviderID == "" && m.Status.HostRef == nil && f.Named == nil,
			MachineResume:           active && !deleting && f.Host == nil && m.Spec.ProviderID != "" && f.Named != nil,
			MachineDeleteStaleNodes: fresh && f.Host != nil && m.Status.Run == nil,
			MachineStartRun:         fresh && f.Host != nil && m.Status.HostRef != nil,
			MachineLinkNode:         active && f.Host != nil && meta.IsStatusConditionTrue(m.Status.Conditions, infrav1.ConditionBootstrapped),
		}[step]
		blocksNamespace := deleting && f.Terminating && m.Finalizers != nil && step != MachineAbandon
		if (restricted && !allowed) || blocksNamespace {
			t.Fatalf("seed %d: step %d for %+v with %+v", seed, step, m, f)
		}
		runs := active && f.Host != nil && m.Status.HostRef != nil &&
			(f.Cluster.Status.Initialization.ControlPlaneInitialized || m.Status.ConsumerUID != "")
		mayRun := active && m.Status.HostRef == nil && f.Owner.Spec.ProviderID != ""
		endsCluster := (runs || mayRun) && f.Owner.Labels != nil && f.Cluster.DeletionTimestamp == nil
		for _, peer := range f.Peers {
			endsCluster = endsCluster && (peer.Status.NodeRef.Name == "" || peer.DeletionTimestamp != nil)
		}
		waits := f.Next().Reason == infrav1.ReasonLastControlPlane
		if (endsCluster && step == MachineRelease) || (waits && !endsCluster) {
			t.Fatalf("seed %d: got %+v for %+v with %+v", seed, f.Next(), m, f)
		}
		if waits {
			kept++
		}
	}
	if len(seen) != int(MachineAbandon)+1 || kept == 0 {
		t.Errorf("only the steps %v occurred, and %d last control planes were kept", seen, kept)
	}
}

// onlyControlPlane is the running control plane of an initialized Cluster.
func onlyControlPlane() MachineFacts {
	f := MachineFacts{Machine: waitingMachine("m", ""), Owner: &clusterapi.Machine{}, Cluster: &clusterapi.Cluster{}, Host: &v1alpha1.Host{}}
	f.Machine.Status.HostRef, f.Owner.Labels = &v1alpha1.HostReference{Name: "a"}, map[string]string{clusterapi.ControlPlaneLabel: ""}
	f.Cluster.Status.Initialization.ControlPlaneInitialized = true
	return f
}

func TestDeletionOfAControlPlane(t *testing.T) {
	deleted := &metav1.Time{}
	with := func(peers ...*clusterapi.Machine) func(*MachineFacts) {
		return func(f *MachineFacts) { f.Peers = peers }
	}
	for name, tt := range map[string]struct {
		change func(*MachineFacts)
		want   MachineStep
	}{
		"the only one waits":                 {with(), MachineReport},
		"ignoreResetError ends no wait":      {func(f *MachineFacts) { f.Machine.Spec.IgnoreResetError = true }, MachineReport},
		"its successor has no Node yet":      {with(peerMachine("", nil)), MachineReport},
		"all are deleted at once":            {with(peerMachine("b", deleted), peerMachine("c", deleted)), MachineReport},
		"a rollout of one replica goes on":   {with(peerMachine("b", nil)), MachineRelease},
		"one that stays is enough":           {with(peerMachine("b", deleted), peerMachine("c", nil)), MachineRelease},
		"the Cluster is being deleted":       {func(f *MachineFacts) { f.Cluster.DeletionTimestamp = deleted }, MachineRelease},
		"the Cluster is gone":                {func(f *MachineFacts) { f.Cluster = nil }, MachineAbandon},
		"the namespace is being deleted":     {func(f *MachineFacts) { f.Terminating = true }, MachineAbandon},
		"its host was released before":       {func(f *MachineFacts) { f.Host = nil }, MachineRelease},
		"a worker of a hosted control plane": {func(f *MachineFacts) { f.Owner.Labels = nil }, MachineRelease},
		"the Cluster was never initialized": {
			func(f *MachineFacts) { f.Cluster.Status.Initialization.ControlPlaneInitialized = false }, MachineRelease},
	} {
		f := onlyControlPlane()
		f.Machine.DeletionTimestamp, f.Owner.DeletionTimestamp = deleted, deleted
		tt.change(&f)
		if got := f.Next(); got.Step != tt.want || (got.Reason == infrav1.ReasonLastControlPlane) != (tt.want == MachineReport) {
			t.Errorf("%s: got %+v, want step %d", name, got, tt.want)
		}
	}
}

func TestDeletionOfAControlPlaneThatHasNotResumed(t *testing.T) {
	deleted, host := &metav1.Time{}, &v1alpha1.HostReference{Name: "a"}
	initialize := func(f *MachineFacts) { f.Cluster.Status.Initialization.ControlPlaneInitialized = true }
	with := func(peer *clusterapi.Machine) func(*MachineFacts) {
		return func(f *MachineFacts) { f.Peers = append(f.Peers, peer) }
	}
	for name, tt := range map[string]struct {
		change func(*MachineFacts)
		waits  bool
	}{
		"the only one waits":                {func(*MachineFacts) {}, true},
		"the Cluster has its status again":  {initialize, true},
		"its Machine is not deleted yet":    {func(f *MachineFacts) { f.Owner.DeletionTimestamp = nil }, true},
		"no peer has found its Node yet":    {with(peerMachine("", nil)), true},
		"a peer with a Node stays":          {with(peerMachine("b", nil)), false},
		"it is a worker":                    {func(f *MachineFacts) { f.Owner.Labels = nil }, false},
		"the Cluster is being deleted":      {func(f *MachineFacts) { f.Cluster.DeletionTimestamp = deleted }, false},
		"its Machine has never had a Node":  {func(f *MachineFacts) { f.Owner.Spec.ProviderID = "" }, false},
		"it has had a Host in this Cluster": {func(f *MachineFacts) { f.Machine.Status.HostRef = host }, false},
	} {
		f := onlyControlPlane()
		f.Host, f.Machine.Status = nil, infrav1.SSHMachineStatus{}
		f.Cluster.Status.Initialization.ControlPlaneInitialized = false
		f.Machine.Spec.ProviderID, f.Owner.Spec.ProviderID = "id", "id"
		f.Machine.DeletionTimestamp, f.Owner.DeletionTimestamp = deleted, deleted
		tt.change(&f)
		got := f.Next()
		waits := got.Reason == infrav1.ReasonLastControlPlane && strings.Contains(got.Message, replacementGuide)
		if waits != tt.waits || (got.Step == MachineRelease) == tt.waits {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}

func TestAdviceToDeleteAnOnlyControlPlaneHasACaveat(t *testing.T) {
	for name, change := range map[string]func(*MachineFacts){
		"its bootstrap has failed":         func(f *MachineFacts) { f.Machine.MarkBootstrapped(v1alpha1.ReasonRunFailed, "") },
		"its SSHMachine was deleted first": func(f *MachineFacts) { f.Machine.DeletionTimestamp = &metav1.Time{} },
	} {
		f := onlyControlPlane()
		change(&f)
		alone := f.Next().Message
		f.Peers = append(f.Peers, peerMachine("b", nil))
		if other := f.Next().Message; !strings.Contains(alone, "only control plane") || strings.Contains(other, "only control plane") {
			t.Errorf("%s: got %q, and with a peer %q", name, alone, other)
		}
	}
}

func TestMachinesOfAK0sClusterGetNoHost(t *testing.T) {
	for kind, refused := range map[string]bool{"K0smotronControlPlane": true, "K0sControlPlane": true, "KamajiControlPlane": false, "KubeadmControlPlane": false, "": false} {
		f := MachineFacts{Machine: waitingMachine("m", ""), Owner: &clusterapi.Machine{}, Cluster: &clusterapi.Cluster{}}
		f.Cluster.Spec.ControlPlaneRef.Kind, f.Cluster.Status.Initialization.InfrastructureProvisioned = kind, true
		f.Owner.Spec.Bootstrap.DataSecretName = "data"
		next := f.Next()
		explained := next.Reason == infrav1.ReasonUnsupportedBootstrapData && strings.Contains(next.Message, kind)
		if explained != refused || (next.Step == MachineRequestHost) == refused {
			t.Errorf("%q: got %+v", kind, next)
		}
		// An upgrade stops no machine that has its host.
		if f.Host = (&v1alpha1.Host{}); f.Next().Step != MachineRecordHost {
			t.Errorf("%q: with a host, got %+v", kind, f.Next())
		}
	}
}

// Cluster API 1.14 skips the drain once the infrastructure machine has a deletion timestamp.
func TestSSHMachineDeletedFirstAsksForADrain(t *testing.T) {
	f := MachineFacts{Machine: waitingMachine("m", ""), Owner: &clusterapi.Machine{}, Cluster: &clusterapi.Cluster{}}
	f.Owner.Name, f.Machine.DeletionTimestamp, f.Machine.Status.HostRef = "worker", &metav1.Time{}, &v1alpha1.HostReference{Name: "a"}
	if next := f.Next(); next.Step != MachineReport || !strings.Contains(next.Message, "drain the Node yourself, then delete Machine worker") {
		t.Errorf("got %+v", next)
	}
}

func TestMachineEndpoints(t *testing.T) {
	// Each word is a machine: p is provisioned, l is leaving.
	for machines, want := range map[string]string{"": "", "a": "a", "a bp": "bp", "ap bp": "ap bp", "apl bp": "bp", "apl b": "apl", "al b": "b"} {
		var list []ControlPlaneMachine
		for name := range strings.FieldsSeq(machines) {
			m := waitingMachine(name, "")
			m.Status.Initialization.Provisioned = strings.Contains(name, "p")
			list = append(list, ControlPlaneMachine{Machine: m, Address: name, Leaving: strings.Contains(name, "l")})
		}
		if got := strings.Join(MachineEndpoints(list).Addresses(), " "); got != want {
			t.Errorf("%q: routed to %q, want %q", machines, got, want)
		}
	}
}

func TestNodePollInterval(t *testing.T) {
	m := waitingMachine("m", "")
	m.Status.Conditions = []metav1.Condition{{Type: infrav1.ConditionBootstrapped, LastTransitionTime: metav1.NewTime(hostNow)}}
	for waited, want := range map[time.Duration]time.Duration{0: 2 * time.Second, time.Minute: 6 * time.Second, time.Hour: 30 * time.Second} {
		if got := NodePollInterval(m, hostNow.Add(waited)); got != want {
			t.Errorf("after %s: got %s, want %s", waited, got, want)
		}
	}
}

func TestResumeIntervalGrowsToThirtySeconds(t *testing.T) {
	m := waitingMachine("m", "")
	for seed := range uint64(200) {
		// The clock of the API server, which sets the creation time, can be ahead.
		skew := time.Duration(rand.New(rand.NewPCG(seed, 0)).Int64N(int64(time.Minute))) - 30*time.Second
		now, last := hostNow.Add(skew), 5*time.Second
		for range 12 {
			got := ResumeInterval(m, now)
			if got < last || got > 30*time.Second {
				t.Fatalf("seed %d: got %s after %s, at the age of %s", seed, got, last, now.Sub(hostNow))
			}
			now, last = now.Add(got), got
		}
		if last != 30*time.Second {
			t.Fatalf("seed %d: the interval has only reached %s", seed, last)
		}
	}
	if got := ResumeInterval(m, hostNow); got != 5*time.Second {
		t.Errorf("a new machine tries again after %s, want 5s", got)
	}
}

func TestMachineWaitingNamesItsReservedHost(t *testing.T) {
	w, m := newHostWorld(1), waitingMachine("m", "")
	h := w.hosts[0]
	for consumer, want := range map[types.UID]string{m.UID: "reserved Host " + h.Name, "other": "Worker needs 1"} {
		h.Spec.ConsumerRef = &v1alpha1.HostConsumer{UID: consumer}
		if got := MachineWaiting(m, &v1alpha1.HostInventory{}, w.hosts); !strings.Contains(got, want) {
			t.Errorf("reserved for %s: got %q, want %q", consumer, got, want)
		}
	}
}

func TestSharesNodeName(t *testing.T) {
	hosts := newHostWorld(3).hosts
	hosts[2].Status.NodeInfo = nil
	for names, want := range map[string]bool{
		"node node": true, "node.a.example.com node.b.example.com": true, "node node.lab": true, "Node node": true,
		"node node2": false, "a.lab b.lab": false, " ": false,
	} {
		own, other, _ := strings.Cut(names, " ")
		hosts[0].Status.NodeInfo, hosts[1].Status.NodeInfo = &v1alpha1.HostNodeInfo{Hostname: own}, &v1alpha1.HostNodeInfo{Hostname: other}
		if got := SharesNodeName(hosts[0], hosts); got != want {
			t.Errorf("%q: got %t, want %t", names, got, want)
		}
	}
	hosts[0].Status.NodeInfo = &v1alpha1.HostNodeInfo{Hostname: "node"}
	setFactLabels(hosts[2], hosts[0].Status.NodeInfo)
	if !SharesNodeName(hosts[0], hosts) {
		t.Error("the hostname of a restored Host, which has labels but no status, was overlooked")
	}
}

func TestLeavesNode(t *testing.T) {
	f := MachineFacts{Machine: waitingMachine("m", ""), Owner: &clusterapi.Machine{}, Cluster: &clusterapi.Cluster{}}
	f.Cluster.Name = "own"
	var machines []*infrav1.SSHMachine
	for name, cluster := range map[string]string{"sibling": "own", "stranger": "other", "unlabelled": ""} {
		m := waitingMachine(name, "")
		m.Labels = map[string]string{clusterapi.ClusterNameLabel: cluster}
		machines = append(machines, m)
	}
	for next, want := range map[types.UID]bool{"": true, "stranger": true, "sibling": false, "unlabelled": false, "uncached": false} {
		h := &v1alpha1.Host{}
		if next != "" {
			h.Spec.ConsumerRef, h.Spec.Claim = &v1alpha1.HostConsumer{Kind: infrav1.MachineKind, UID: next}, &v1alpha1.HostClaim{ConsumerUID: next}
		}
		if got := f.LeavesNode(h, machines); got != want {
			t.Errorf("next machine %q: got %t, want %t", next, got, want)
		}
	}
	f.Owner.Status.NodeInfo.MachineID = "id"
	if f.LeavesNode(&v1alpha1.Host{}, machines) {
		t.Error("Cluster API deletes a Node that the Machine knows")
	}
}
