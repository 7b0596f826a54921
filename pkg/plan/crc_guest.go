package plan

import (
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// GuestFacts is what is known of the virtual machine of a provisioned instance.
type GuestFacts struct {
	// Name of the VirtualMachine, its running machine and its disk.
	Name string
	// Gone names what a live GET did not find: machine or disk.
	Gone string
	// Halted: its run strategy is not Always.
	Halted bool
	// Running is the UID of the machine that runs; empty when none does, or it is ending.
	Running types.UID
	// Paused is why KubeVirt has paused the VM. It is empty if the VM is not paused.
	Paused string
	// Known is the UID that was recorded.
	Known types.UID
	// Reason of condition GuestAPIReachable.
	Reason v1alpha1.Reason
	// Spare: it is unclaimed, and its pool would replace it.
	Spare bool
}

// GuestStep is what to do about the virtual machine.
type GuestStep int

const (
	// GuestRuns: there is nothing to do.
	GuestRuns GuestStep = iota
	// GuestAwait: it came up before and its API is still awaited.
	GuestAwait
	// GuestStart: start it again.
	GuestStart
	// GuestDown: it is being started by others.
	GuestDown
	// GuestAdopt: record the machine that runs anew.
	GuestAdopt
	// GuestAils: it cannot be handed out while this lasts.
	GuestAils
	// GuestGiveUp: the instance is lost.
	GuestGiveUp
)

// GuestPlan says what to do, and what is said of the API meanwhile.
type GuestPlan struct {
	Step    GuestStep
	Reason  v1alpha1.Reason
	Message string
}

// Down says that an answer of the API is not enough: no machine runs, so that
// it is of the past, or what stands behind the API ails.
func (p GuestPlan) Down() bool {
	return p.Step == GuestStart || p.Step == GuestDown || p.Step == GuestAils
}

// cameUp are what a machine was before it runs but does not answer yet.
var cameUp = []v1alpha1.Reason{v1alpha1.ReasonGuestStopped, v1alpha1.ReasonGuestRestarted, v1alpha1.ReasonGuestPaused}

// Recovering reports whether a VM may have rebooted since it was last healthy, so that
// an answer of its API is not enough. A reboot from inside keeps the VMI and shows only
// as missed probes; those do not count once a user may have changed the cluster.
// A setup Pipeline may have rebooted it too.
func Recovering(i *v1alpha1.ClusterInstance, misses int) bool {
	if i.VMIUID() == "" {
		return false
	}
	switch {
	case slices.Contains(cameUp, i.Status.ReachableReason()):
		return true
	case i.Status.ReadyTime == nil:
		return i.Status.SetupRun != nil
	}
	spare := i.Spec.ClaimRef == nil && !i.Standalone()
	return spare && (misses > 0 || !i.IsReady())
}

// Guest decides.
//
//	machine or disk gone                    give up
//	halted                                  start it
//	no machine runs                         down
//	another machine than recorded           adopt it; give up a spare, whose stored status cannot prove a recovery
//	the recorded one, paused                ails: it answers nothing
//	it was paused, stopped or restarted     await its API
//	the recorded one                        runs
func Guest(f GuestFacts) GuestPlan {
	switch {
	case f.Gone != "":
		return GuestPlan{GuestGiveUp, v1alpha1.ReasonGuestLost, f.Gone + " was deleted: the cluster is lost"}
	case f.Halted:
		return GuestPlan{GuestStart, v1alpha1.ReasonGuestStopped, fmt.Sprintf("VirtualMachine %s was stopped: restarting it", f.Name)}
	case f.Running == "":
		return GuestPlan{GuestDown, v1alpha1.ReasonGuestStopped, fmt.Sprintf("VirtualMachine %s is not running: KubeVirt is restarting it", f.Name)}
	case f.Running != f.Known && f.Spare:
		return GuestPlan{GuestGiveUp, v1alpha1.ReasonGuestRestarted, fmt.Sprintf("VirtualMachine %s restarted before it was leased: the pool replaces the instance", f.Name)}
	case f.Running != f.Known:
		return GuestPlan{GuestAdopt, v1alpha1.ReasonGuestRestarted, fmt.Sprintf("VirtualMachine %s restarted from the same disk: waiting for its API", f.Name)}
	case f.Paused != "":
		return GuestPlan{GuestAils, v1alpha1.ReasonGuestPaused, fmt.Sprintf("VirtualMachine %s is paused: %s", f.Name, f.Paused)}
	case slices.Contains(cameUp, f.Reason):
		return GuestPlan{GuestAwait, v1alpha1.ReasonGuestRestarted, fmt.Sprintf("VirtualMachine %s is running: waiting for its API", f.Name)}
	}
	return GuestPlan{Step: GuestRuns}
}
