package plan

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	infrav1 "opdev.io/guestcluster/pkg/apis/infrastructure/v1alpha1"
)

func hostDrained(f *HostFacts) { f.Host.Spec.Drain = true }

func TestDrainDeletesOnlyASpare(t *testing.T) {
	ofMachine := func(role v1alpha1.HostRole) hostChange {
		return func(f *HostFacts) {
			f.Instance, f.Host.Spec.ConsumerRef.Kind, f.Host.Spec.ConsumerRef.Role = nil, infrav1.MachineKind, role
		}
	}
	for name, tt := range map[string]struct {
		change  hostChange
		deleted bool
		message string
	}{
		"spare":       {func(*HostFacts) {}, true, "deletes that spare"},
		"not drained": {func(f *HostFacts) { f.Host.Spec.Drain = false }, false, "of ClusterInstance a"},
		"leased": {func(f *HostFacts) {
			f.Instance.Spec.ClaimRef = &v1alpha1.ClaimReference{LeaseNamespace: "ci", LeaseName: "job"}
		},
			false, "the end of lease ci/job"},
		"without a pool":     {func(f *HostFacts) { f.Instance.Spec.PoolRef = nil }, false, "until you delete it"},
		"terminating":        {func(f *HostFacts) { f.Instance.DeletionTimestamp = new(metav1.NewTime(hostNow)) }, false, "release"},
		"its bootstrap host": {func(f *HostFacts) { f.Host.Spec.ConsumerRef.Role = v1alpha1.HostRoleBootstrap }, false, "release"},
		"a kept guest":       {func(f *HostFacts) { asKept(f.Instance) }, false, "provisioning.keepFailed"},
		"only reserved":      {func(f *HostFacts) { f.Host.Spec.Claim = nil }, false, "reservation"},
		"a worker's Machine": {ofMachine(v1alpha1.HostRoleWorker), false, "delete its Machine"},
		"a control plane":    {ofMachine(v1alpha1.HostRoleControlPlane), false, "only control plane: move it to a free host"},
	} {
		f := hostAfter(hostClaimed, hostDrained)
		f.Instance = hostInstance("a", 0)
		f.Instance.Spec.PoolRef = &v1alpha1.OwnerPool{Name: "pool", UID: "pool"}
		tt.change(&f)
		if deleted, message := f.SpareToDelete() != nil, f.State().Message; deleted != tt.deleted || !strings.Contains(message, tt.message) {
			t.Errorf("%s: deleted is %t with %q, want %t with %q", name, deleted, message, tt.deleted, tt.message)
		}
	}
}

func TestDrainedHostIsNotChecked(t *testing.T) {
	if batches, _ := DueChecks([]HostFacts{hostAfter(hostDrained)}, hostNow.Add(time.Hour)); len(batches) > 0 {
		t.Error("a check is due")
	}
	if hostAfter(hostDrained).CheckTarget().Revision == hostAfter().CheckTarget().Revision {
		t.Error("the result of a check that ends during the maintenance would count")
	}
}

// Hosts are drained at any time, also between their reservation and their claim, and before their status shows it.
func TestDrainedHostIsNeverGranted(t *testing.T) {
	for seed := range uint64(200) {
		random, inventory := rand.New(rand.NewPCG(seed, 0)), testInventory(6)
		hosts, instances := availableHosts(inventory), []*v1alpha1.ClusterInstance{hostInstance("a", 1), hostInstance("b", 0)}
		for pass := range 12 {
			if pass < 3 {
				hosts[random.IntN(len(hosts))].Spec.Drain = true
			}
			next := HostDemand{}.AllocateHosts(inventory, hosts, instances, hostNow)
			for _, h := range next.RollBack {
				h.Spec.ConsumerRef = nil
			}
			for _, grant := range next.Grants {
				granted := grant.Claim
				for _, h := range grant.Claim {
					h.Spec.Claim = &v1alpha1.HostClaim{ConsumerUID: grant.Consumer.UID}
				}
				for _, r := range grant.Reserve {
					reserveFor(r.Host, grant.Consumer.Name, r.Role)
					granted = append(granted, r.Host)
				}
				for _, h := range granted {
					if h.Spec.Drain {
						t.Fatalf("seed %d: pass %d grants the drained Host %s", seed, pass, h.Name)
					}
				}
			}
		}
		for _, i := range instances {
			if own, waiting := HostsOf(i, inventory, hosts); own == nil {
				t.Fatalf("seed %d: three hosts are not drained, but: %s", seed, waiting)
			}
		}
	}
}
