package bootvm

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	virtv1 "kubevirt.io/api/core/v1"

	"opdev.io/guestcluster/internal/base/plural"
	"opdev.io/guestcluster/internal/base/printable"
	"opdev.io/guestcluster/pkg/steps/internal/limit"
	"opdev.io/guestcluster/pkg/steps/step"
	"opdev.io/guestcluster/pkg/steps/virt"
)

const (
	// maxStarts: KubeVirt starts a machine that crashes for ever, so it is counted here.
	maxStarts = 3
	// flap is for states that are known to come and go.
	flap = time.Minute
	// pull is for registries that are away, and for imports that are tried again.
	pull = 2 * time.Minute
	// room is for quotas: another guest of the pool may be going.
	room = limit.Upstream
	// schedule is the kind of trouble that no node fits.
	schedule = "schedule"
	// maxMessage bounds what KubeVirt says.
	maxMessage = 500
)

// state is where the machine stands.
type state struct {
	// address of a running guest.
	address string
	// said is a few words for people.
	said    string
	trouble virt.Trouble
	// usual is true for trouble that every new machine has at first, which progress does not mention.
	usual bool
}

// judge reads a machine and its instance, which is nil while there is none.
func judge(vm *virtv1.VirtualMachine, vmi *virtv1.VirtualMachineInstance, scheduleGrace time.Duration) state {
	s := state{said: string(cmp.Or(vm.Status.PrintableStatus, "not reconciled by KubeVirt yet"))}
	paused := message(vmi, virtv1.VirtualMachineInstancePaused, corev1.ConditionTrue)
	if vmi != nil && vmi.Status.Phase == virtv1.Running && paused == "" {
		s.address = address(vmi)
		if s.address == "" {
			s.said = "Running, but KubeVirt reports no address for its interface: check its virt-launcher pod's network and the VM's console (virtctl console)"
		}
	}
	if s.address == "" {
		s.trouble = trouble(vm, vmi, scheduleGrace)
	}
	if s.trouble.Kind == schedule {
		s.trouble.Setting = "provisioning.schedulingTimeout"
	}
	noStatus := vm.Status.PrintableStatus == "" && len(vm.Status.Conditions) == 0
	if noStatus && vmi == nil {
		s.trouble, s.usual = virt.NoStatus("VirtualMachine "+vm.Name, "KubeVirt's virt-controller"), true
	}
	return s
}

func address(vmi *virtv1.VirtualMachineInstance) string {
	for _, i := range vmi.Status.Interfaces {
		if i.IP != "" && (i.Name == networkName || i.Name == "") {
			return i.IP
		}
	}
	return ""
}

// stopped says who else decided that the machine shall not run.
func stopped(vm *virtv1.VirtualMachine) error {
	strategy := virtv1.RunStrategyHalted
	if vm.Spec.RunStrategy != nil {
		strategy = *vm.Spec.RunStrategy
	}
	if strategy == virtv1.RunStrategyAlways {
		return nil
	}
	return step.InfraError("VirtualMachine %s/%s was stopped (runStrategy %s) while it booted", vm.Namespace, vm.Name, strategy)
}

// trouble returns the first that fits, most telling first.
func trouble(vm *virtv1.VirtualMachine, vmi *virtv1.VirtualMachineInstance, scheduleGrace time.Duration) virt.Trouble {
	infra := func(kind string, grace time.Duration, text string) virt.Trouble {
		return virt.Trouble{Kind: kind, Grace: grace, Code: step.ExitInfra,
			Text: fmt.Sprintf("VirtualMachine %s: %s", vm.Name, printable.Brief(text, maxMessage))}
	}
	status := vm.Status.PrintableStatus
	// A scheduler that gives up for another reason tries again: it waits ten
	// minutes for a volume that is being filled.
	scheduled := message(vmi, virtv1.VirtualMachineInstanceConditionType(corev1.PodScheduled), corev1.ConditionFalse, corev1.PodReasonUnschedulable)
	synchronized := message(vmi, virtv1.VirtualMachineInstanceSynchronized, corev1.ConditionFalse)
	if scheduled == "" && status == virtv1.VirtualMachineStatusUnschedulable {
		scheduled = "the scheduler reports no reason"
	}
	if failure := failure(vm); failure != "" {
		return infra("failure", patience(failure), "KubeVirt cannot create it: "+failure)
	}
	if paused := message(vmi, virtv1.VirtualMachineInstancePaused, corev1.ConditionTrue); paused != "" {
		return infra("paused", pull, "it is paused: "+paused+"; after an I/O error, free up space on the storage of its disk")
	}
	if scheduled != "" && status == virtv1.VirtualMachineStatusPvcNotFound { // set by KubeVirt, not by the scheduler
		return infra(schedule, scheduleGrace, "the PersistentVolumeClaim of its disk is missing: "+scheduled)
	}
	if strings.Contains(scheduled, "devices.kubevirt.io/kvm") {
		scheduled += "; nodes without KVM need hardware or nested virtualization"
	}
	if strings.Contains(scheduled, "enough free storage") {
		scheduled += "; free up or add storage, or lower template.rootVolumeSize"
	}
	if scheduled != "" {
		return infra(schedule, scheduleGrace, "no node fits: "+scheduled+"; lower template.memory or cores, correct vmNodeSelector, or add nodes")
	}
	switch status {
	case virtv1.VirtualMachineStatusCrashLoopBackOff:
		return crash(vm, infra, synchronized)
	case virtv1.VirtualMachineStatusErrImagePull, virtv1.VirtualMachineStatusImagePullBackOff:
		return infra("image", limit.Upstream,
			"an image of KubeVirt cannot be pulled: "+cmp.Or(synchronized, string(status))+"; its registry is slow or unreachable")
	case virtv1.VirtualMachineStatusPvcNotFound:
		return infra("claim", flap, "the PersistentVolumeClaim of its disk no longer exists")
	case virtv1.VirtualMachineStatusDataVolumeError:
		return infra("disk", pull, "KubeVirt reports an error for its DataVolume")
	}
	if synchronized != "" {
		return infra("synchronized", patience(synchronized), "KubeVirt cannot start it: "+synchronized)
	}
	return virt.Trouble{}
}

func patience(text string) time.Duration {
	if strings.Contains(text, "exceeded quota") {
		return room
	}
	return flap
}

func crash(vm *virtv1.VirtualMachine, infra func(string, time.Duration, string) virt.Trouble, why string) virt.Trouble {
	starts := 0
	if vm.Status.StartFailure != nil {
		starts = vm.Status.StartFailure.ConsecutiveFailCount
	}
	text := fmt.Sprintf("it failed to start %s: %s", plural.Count(starts, "time", "times"),
		cmp.Or(why, "KubeVirt reports no reason"))
	if starts >= maxStarts {
		return infra("crashed", 0, text)
	}
	return infra("crash", virt.Forever, text)
}

// message is that of a condition which has the status and, if any are given, one of the reasons.
func message(vmi *virtv1.VirtualMachineInstance, kind virtv1.VirtualMachineInstanceConditionType, status corev1.ConditionStatus, reasons ...string) string {
	if vmi == nil {
		return ""
	}
	for _, c := range vmi.Status.Conditions {
		if c.Type == kind && c.Status == status && (len(reasons) == 0 || slices.Contains(reasons, c.Reason)) {
			return cmp.Or(c.Message, c.Reason, "no reason given")
		}
	}
	return ""
}

func failure(vm *virtv1.VirtualMachine) string {
	for _, c := range vm.Status.Conditions {
		if c.Type == virtv1.VirtualMachineFailure && c.Status == corev1.ConditionTrue {
			return cmp.Or(c.Message, c.Reason, "no reason given")
		}
	}
	return ""
}
