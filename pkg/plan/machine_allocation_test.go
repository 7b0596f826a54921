package plan

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/base/clusterapi"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	infrav1 "opdev.io/guestcluster/pkg/apis/infrastructure/v1alpha1"
)

// worker belongs to the MachineDeployment md of the Cluster c, and has waited for some time.
func worker(name string, waited time.Duration) *infrav1.SSHMachine {
	m := waitingMachine(name, "")
	m.Labels = map[string]string{clusterapi.ClusterNameLabel: "c", clusterapi.DeploymentNameLabel: "md"}
	m.CreationTimestamp.Time = hostNow.Add(-waited)
	return m
}

func controlPlane(name, zone string) *infrav1.SSHMachine {
	m := waitingMachine(name, zone)
	m.Labels = map[string]string{clusterapi.ClusterNameLabel: "c", clusterapi.ControlPlaneNameLabel: "kcp"}
	m.Status.HostRequest.Role = v1alpha1.HostRoleControlPlane
	return m
}

func TestAReleasedHostWaitsBrieflyForItsOwner(t *testing.T) {
	for name, tt := range map[string]struct {
		sinceReset time.Duration
		machines   []*infrav1.SSHMachine
		want       string
	}{
		"not for an older spare or worker": {time.Minute, []*infrav1.SSHMachine{worker("w", time.Hour)}, "-"},
		"for the next control plane":       {time.Minute, []*infrav1.SSHMachine{worker("w", time.Hour), controlPlane("p", "")}, "p"},
		"not for long":                     {reuseWait, nil, "i"},
		"not for a clock that was ahead":   {-time.Hour, nil, "i"},
	} {
		w := newHostWorld(1, hostInstance("i", 0))
		w.instances[0].CreationTimestamp.Time, w.machines = hostNow.Add(-2*time.Hour), tt.machines
		w.hosts[0].Status.LastMachine = &v1alpha1.HostLastMachine{
			Owner: "control plane kcp", ResetTime: new(metav1.NewTime(hostNow.Add(-tt.sinceReset))),
		}
		withheld := HostDemand{}.AllocateHosts(w.inventory, w.hosts, w.instances, hostNow, w.machines...).Withheld
		got := w.settle(t)
		if got != tt.want || strings.Contains(withheld, "control plane kcp") != (got == "-") {
			t.Errorf("%s: the host goes to %s, want %s; withheld: %q", name, got, tt.want, withheld)
		}
	}
}

func TestAControlPlanePrecedesTheWorkersOfItsCluster(t *testing.T) {
	for _, waited := range []time.Duration{0, time.Minute, time.Hour} {
		for cluster, want := range map[string]string{"c": "p", "other": "a"} {
			w := newHostWorld(1)
			w.machines = []*infrav1.SSHMachine{worker("a", waited), controlPlane("p", "")}
			w.machines[0].Labels[clusterapi.ClusterNameLabel] = cluster
			got := w.settle(t)
			if got != want {
				t.Errorf("with a worker of Cluster %s that has waited %s, the host goes to %s", cluster, waited, got)
			}
		}
	}
}

func TestAHostWhoseBootstrapsFailIsChosenLast(t *testing.T) {
	w := newHostWorld(3)
	for n, failures := range []int32{2, 1, 0} {
		w.hosts[n].Status.LastMachine = &v1alpha1.HostLastMachine{FailedBootstraps: failures}
	}
	w.machines = []*infrav1.SSHMachine{worker("a", 0), worker("b", 0)}
	got := w.settle(t)
	if got != "-ba" {
		t.Errorf("the consumers are %s", got)
	}
}

// Control planes ask one after another, and workers at any time after the first. There may be too many workers.
func TestWorkersLeaveEachFailureDomainToTheControlPlane(t *testing.T) {
	for seed := range uint64(300) {
		r := rand.New(rand.NewPCG(seed, 0))
		zones, replicas := []string{"a", "b", "c"}, 3+2*r.IntN(2)
		w, cluster := newHostWorld(6+r.IntN(4)), &clusterapi.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "c"}}
		for n, at := range r.Perm(len(w.hosts)) {
			w.hosts[at].Labels["zone"] = zones[n%3]
		}
		cluster.Status.ControlPlane.DesiredReplicas = replicas
		for _, zone := range zones {
			cluster.Status.FailureDomains = append(cluster.Status.FailureDomains, infrav1.FailureDomain{Name: zone, ControlPlane: new(true)})
		}
		w.demand.Clusters = []*clusterapi.Cluster{cluster}
		order := slices.Concat(r.Perm(3), r.Perm(3))
		for n := range replicas {
			m := controlPlane(fmt.Sprint("p", n), zones[order[n]])
			w.machines = append(w.machines, m)
			consumers := w.settle(t)
			if MachineHost(m, w.hosts...) == nil {
				t.Fatalf("seed %d: %s gets no host: %s", seed, m.Name, consumers)
			}
			for range r.IntN(4) {
				w.machines = append(w.machines, worker(fmt.Sprint("w", len(w.machines)), time.Duration(r.IntN(2))*time.Hour))
			}
			w.settle(t)
		}
		consumers := w.settle(t)
		if strings.Count(consumers, "-") != max(len(w.hosts)-len(w.machines), 0) {
			t.Fatalf("seed %d: hosts stay free for %d machines: %s", seed, len(w.machines), consumers)
		}
	}
}

func TestWhatAHostRecordsOfItsLastMachine(t *testing.T) {
	type record = v1alpha1.HostLastMachine
	provisioned := func(f *MachineFacts) { f.Machine.Status.Initialization.Provisioned = true }
	failed := func(f *MachineFacts) { f.Machine.MarkBootstrapped(v1alpha1.ReasonRunFailed, "") }
	deleted := func(f *MachineFacts) { f.Cluster.DeletionTimestamp = &metav1.Time{} }
	asWorker := func(f *MachineFacts) { f.Machine.Status.HostRequest.Role = v1alpha1.HostRoleWorker }
	for name, tt := range map[string]struct {
		changes []func(*MachineFacts)
		want    record
	}{
		"a rollout":                {[]func(*MachineFacts){provisioned}, record{Owner: "control plane kcp"}},
		"the end of the Cluster":   {[]func(*MachineFacts){provisioned, deleted}, record{}},
		"during the bootstrap":     {nil, record{FailedBootstraps: 1, LeaveEtcd: true}},
		"a failed control plane":   {[]func(*MachineFacts){failed}, record{FailedBootstraps: 2, LeaveEtcd: true}},
		"the same without Cluster": {[]func(*MachineFacts){failed, deleted}, record{FailedBootstraps: 2}},
		"a failed worker":          {[]func(*MachineFacts){failed, asWorker}, record{FailedBootstraps: 2}},
	} {
		f := MachineFacts{Machine: controlPlane("p", ""), Cluster: &clusterapi.Cluster{}, Host: availableFacts().Host}
		f.Machine.Status.Run = &v1alpha1.RunStatus{}
		f.Host.Status.LastMachine = &record{UID: "before", Owner: "another", FailedBootstraps: 1}
		for _, change := range tt.changes {
			change(&f)
		}
		tt.want.UID = "p"
		for range 2 { // the release may be repeated
			f.Host.Status.LastMachine = f.LastMachine()
			if *f.Host.Status.LastMachine != tt.want {
				t.Errorf("%s: %+v", name, *f.Host.Status.LastMachine)
			}
		}
	}
}

func TestAFailedMachineIsAPredecessorByTheNameOfItsNode(t *testing.T) {
	f := MachineFacts{Host: availableFacts().Host, Owner: &clusterapi.Machine{}, Cluster: &clusterapi.Cluster{}}
	f.Host.Status.NodeInfo.Hostname = "Lab1.example.com"
	for node, want := range map[string]string{"lab1": "failed", "lab2": "", "": ""} {
		other := &clusterapi.Machine{ObjectMeta: metav1.ObjectMeta{Name: "failed", UID: "failed"}}
		other.Status.NodeRef.Name = node
		got := f.Predecessor([]*clusterapi.Machine{other})
		if got != want {
			t.Errorf("with Node %q, the predecessor is %q", node, got)
		}
	}
}
