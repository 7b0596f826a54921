//go:build integration && linux

package cli

import (
	"encoding/json"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/internal/cli/recovery"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

func TestDrainAndUncordon(t *testing.T) {
	w := newHostWorld(t, func(*broker.Lab) {})
	w.become("view", "list")
	inventory, err := w.api.Inventories(w.namespace).Get(t.Context(), broker.InventoryName, metav1.GetOptions{})
	w.must(err)
	w.acquire(3)
	a := w.hostIs(hostA, v1alpha1.ReasonHostInUse).Name
	w.run("drain --dry-run "+hostA, 0, "nothing was changed").shows("is InUse", "drain it")
	w.run("drain "+hostA, 1, "role admin")
	w.become("admin", "patch")
	w.run("drain -l rack=none", 1, `matches "rack=none"`)

	// A lease keeps its cluster, and a drain that waits can be cancelled.
	w.run("drain --timeout 300ms "+hostA, 1, "no result within 300ms", "the drain continues")
	w.hostIs(hostA, v1alpha1.ReasonHostDraining)
	waiting := w.plugin("drain " + hostA).start().prints("waits for the end of lease " + w.namespace + "/job")
	w.run("uncordon "+hostA, 0).shows("is InUse")
	waiting.exits(1, "not drained: "+a).shows("another user")
	waiting = w.plugin("drain " + hostA).start().prints("waits for the end of lease")
	w.awaitReason("job", v1alpha1.ReasonInstanceBound)

	// A failed reset is no success, and its repair does not end the drain.
	w.leave(hostA, "new user eve")
	w.run("release job", 0)
	waiting.exits(1, "not drained: "+a).shows("is Quarantined", "new user eve")
	w.leave(hostA, "")
	w.run("recover "+hostA, 0).shows("HostDrained")
	w.run("recover --all", 0).shows("it is drained")
	w.run("status", 0).shows("HostDrained")
	w.shell("kubectl get chost").start().exits(0).shows("HostDrained")

	// Only a check returns the host to service.
	w.lab.Change(hostA, func(m *broker.Machine) {
		m.Problem = &v1alpha1.HostProblem{Reason: v1alpha1.ReasonHostUnreachable, Message: "it did not boot"}
	})
	w.run("uncordon "+hostA, 1, "not in service: "+a).shows("it did not boot")
	w.run("drain "+hostA, 0).shows("its last check found HostUnreachable", "kubectl guestcluster uncordon")
	w.lab.Change(hostA, func(m *broker.Machine) { m.Problem, m.Info.CPUs = nil, 64 })
	w.run("uncordon --all", 0).shows("is Available")
	if cpus := w.hostIs(hostA, v1alpha1.ReasonHostAvailable).Status.NodeInfo.CPUs; cpus != 64 {
		t.Errorf("the Host has %d CPUs, as before the maintenance", cpus)
	}

	// A spare is deleted, even in a paused pool.
	w.patchPool(`{"spec":{"minSize":1}}`)
	w.hostIs(hostA, v1alpha1.ReasonHostInUse)
	w.patchPool(`{"spec":{"paused":true}}`)
	var report recovery.Report
	w.must(json.Unmarshal([]byte(w.run("drain --all -o json", 0).stdout.String()), &report))
	for _, h := range report.Hosts {
		if h.Reason != v1alpha1.ReasonHostDrained {
			t.Errorf("drain returned while %s was %s", h.Name, h.Reason)
		}
	}
	if m := w.lab.Machine(hostA); m.Claim != nil || len(report.Hosts) != 3 {
		t.Errorf("the machine has the claim %v, and %d hosts are reported", m.Claim, len(report.Hosts))
	}

	// A tool that applies the inventory has nothing to revert.
	now, err := w.api.Inventories(w.namespace).Get(t.Context(), broker.InventoryName, metav1.GetOptions{})
	w.must(err)
	if now.Generation != inventory.Generation {
		t.Errorf("the inventory was changed to %+v", now.Spec)
	}
}

func (w *hostWorld) patchPool(patch string) {
	w.t.Helper()
	_, err := w.pools().Patch(w.t.Context(), "p", types.MergePatchType, []byte(patch), metav1.PatchOptions{})
	w.must(err)
}
