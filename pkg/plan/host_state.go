package plan

import (
	"cmp"
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	infrav1 "opdev.io/guestcluster/pkg/apis/infrastructure/v1alpha1"
)

// HostFacts is what a Host's state is derived from.
type HostFacts struct {
	Host *v1alpha1.Host
	// Inventory is nil when it does not exist.
	Inventory *v1alpha1.HostInventory
	// SameMachineID lists the other Hosts with this machine-id, in all namespaces.
	// What a Host of another namespace says must not decide this one's phase.
	SameMachineID []*v1alpha1.Host
	// ConsumerGone is true when a live read found no consumer with the UID of consumerRef.
	ConsumerGone bool
	// Instance is the consumer, if that is an instance and the cache has it.
	Instance *v1alpha1.ClusterInstance
}

// HostState is a Host's phase with its cause.
type HostState struct {
	Phase   v1alpha1.HostPhase
	Reason  v1alpha1.Reason
	Message string
}

// State derives the Host's phase. A reset may run only for ReasonHostResetting, or when NextReset is due.
func (f HostFacts) State() HostState {
	h := f.Host
	ref, reset := h.Spec.ConsumerRef, h.Spec.Reset
	switch {
	case hostIsFree(h):
		return f.freeState()
	case ref != nil && (h.Spec.Claim == nil || !f.ConsumerGone):
		return f.usedState()
	case ref != nil && ref.Kind == infrav1.MachineKind:
		return HostState{v1alpha1.HostQuarantined, v1alpha1.ReasonConsumerLost, fmt.Sprintf(
			"SSHMachine %s is missing or has not resumed, and its Node may still run. To keep that Node, see %s. "+
				"Only if no cluster needs it, also none that has moved: %s --force-reset",
			ref.Name, MoveGuide, recoverCommand(h))}
	case reset == nil || reset.HostUID != h.UID:
		return HostState{v1alpha1.HostQuarantined, v1alpha1.ReasonConsumerLost,
			"the consumer disappeared without releasing the host, or the Host was restored; its cluster may still be in use. To destroy it: " +
				recoverCommand(h) + " --force-reset"}
	case f.awaitsConnection() && f.paused():
		return HostState{v1alpha1.HostQuarantined, v1alpha1.ReasonHostPaused,
			reset.Failure.Message + ". The reset is repeated when the host and its inventory are no longer paused"}
	case reset.Failure != nil:
		return HostState{v1alpha1.HostQuarantined, reset.Failure.Reason, f.explain(reset.Failure)}
	case f.Inventory == nil:
		return f.inventoryMissing(v1alpha1.HostQuarantined)
	case f.paused() && h.DeletionTimestamp == nil:
		return HostState{v1alpha1.HostResetting, v1alpha1.ReasonHostPaused, "the reset waits while the host or its inventory is paused"}
	}
	return HostState{v1alpha1.HostResetting, v1alpha1.ReasonHostResetting, "the host is being reset"}
}

func (f HostFacts) usedState() HostState {
	ref := f.Host.Spec.ConsumerRef
	use := fmt.Sprintf("%s of %s %s", ref.Role, ref.Kind, ref.Name)
	if f.Host.Spec.Drain {
		return HostState{v1alpha1.HostInUse, v1alpha1.ReasonHostDraining, use + "; " + f.drainAwaits()}
	}
	return HostState{v1alpha1.HostInUse, v1alpha1.ReasonHostInUse, use}
}

func (f HostFacts) freeState() HostState {
	h, check := f.Host, f.Host.Status.LastCheck
	switch {
	case h.Spec.Drain:
		return f.drainedState()
	case f.Inventory == nil:
		return f.inventoryMissing(v1alpha1.HostUnavailable)
	case f.paused():
		return HostState{v1alpha1.HostUnavailable, v1alpha1.ReasonHostPaused, "the host or its inventory is paused"}
	case !metav1.IsControlledBy(h, f.Inventory):
		return HostState{v1alpha1.HostUnavailable, v1alpha1.ReasonForeignObject,
			fmt.Sprintf("HostInventory %s does not own this Host: list the address there and delete this object", f.Inventory.Name)}
	case !f.checked():
		return HostState{v1alpha1.HostChecking, v1alpha1.ReasonHostChecking, "waiting for a check; HostInventory " + f.Inventory.Name + " reports what delays it"}
	}
	problem := check.Problem
	if problem == nil || problem.Reason == v1alpha1.ReasonHostOccupied {
		problem = cmp.Or(f.Duplicate(), problem)
	}
	if problem != nil {
		return HostState{v1alpha1.HostUnavailable, problem.Reason, f.explain(problem)}
	}
	return HostState{v1alpha1.HostAvailable, v1alpha1.ReasonHostAvailable, "the host passed its last check"}
}

// Deletable says whether a Host's deletion has no release or reset to wait for.
func (f HostFacts) Deletable() bool {
	return hostIsFree(f.Host) || f.ConsumerGone || f.State().Phase == v1alpha1.HostQuarantined
}

func (f HostFacts) paused() bool {
	return f.Inventory != nil && (f.Host.Spec.Paused || f.Inventory.Spec.Paused)
}

func (f HostFacts) inventoryMissing(phase v1alpha1.HostPhase) HostState {
	return HostState{phase, v1alpha1.ReasonInventoryNotFound,
		fmt.Sprintf("HostInventory %s does not exist: create it, or delete this Host", f.Host.Spec.InventoryRef.Name)}
}

// Duplicate says why a free Host yields to another of its namespace with its machine-id:
// that one is in use, or older. It returns nil if there is no such Host.
func (f HostFacts) Duplicate() *v1alpha1.HostProblem {
	if !hostIsFree(f.Host) {
		return nil
	}
	var clone *v1alpha1.HostProblem
	for _, other := range f.SameMachineID {
		age := cmp.Or(other.CreationTimestamp.Compare(f.Host.CreationTimestamp.Time), byHostName(other, f.Host))
		if other.Namespace != f.Host.Namespace || (hostIsFree(other) && age > 0) {
			continue
		}
		name := other.Namespace + "/" + other.Name
		if f.foundClaimOf(other) {
			return &v1alpha1.HostProblem{Reason: v1alpha1.ReasonDuplicateHost, Message: fmt.Sprintf(
				"this machine is claimed as Host %s, with the address %s. If both addresses work, remove this entry. "+
					"If its address has changed, see docs/pools/host.md#change-a-hosts-address", name, other.Spec.Address)}
		}
		if !distinctMachines(f.Host.Status.NodeInfo, other.Status.NodeInfo) {
			return &v1alpha1.HostProblem{Reason: v1alpha1.ReasonDuplicateHost,
				Message: fmt.Sprintf("this machine is also listed as Host %s: remove one of the two entries", name)}
		}
		clone = &v1alpha1.HostProblem{Reason: v1alpha1.ReasonDuplicateMachineID, Message: fmt.Sprintf(
			"Host %s is another machine with the same machine-id: replace /etc/machine-id on this one, or set spec.regenerateMachineID in the inventory", name)}
	}
	return clone
}

// foundClaimOf reports whether the last check has read the claim of another Host from this Host's machine.
// The two are then one machine, even if it has rebooted with a new address.
func (f HostFacts) foundClaimOf(other *v1alpha1.Host) bool {
	check := f.Host.Status.LastCheck
	found := check != nil && check.Problem != nil && check.Problem.Claim != nil
	return found && other.Spec.Claim != nil && *check.Problem.Claim == *other.Spec.Claim
}

// distinctMachines needs both facts to differ: a machine may have rebooted
// between two checks, or have two addresses.
func distinctMachines(a, b *v1alpha1.HostNodeInfo) bool {
	return a != nil && b != nil && a.BootID != b.BootID && a.InternalIP != b.InternalIP
}

// withRemedy appends the command that resolves a problem.
func (f HostFacts) withRemedy(p *v1alpha1.HostProblem) string {
	cause, command := p.Message, recoverCommand(f.Host)
	switch {
	case p.PresentedKey != "":
		return cause + ". After verifying the key: " + command + " --accept-host-key " + keyFingerprint(p.PresentedKey)
	case p.Claim != nil:
		return cause + ". To keep a Machine's Node, see " + MoveGuide + ". To destroy that cluster: " +
			command + " --force-reset"
	case f.Host.Spec.Reset == nil && !loginProblem(p):
		return cause
	case p.Reason == v1alpha1.ReasonMachineIDChanged:
		return cause + ". If the host was reinstalled: " + command + " --accept"
	case p.DifferencesID != "" && !MayReboot(f.Inventory):
		return cause + ". If a reboot would remove them, set spec.reset.reboot: OnDifference in the inventory. To list them and retry, or to --accept them: " + command
	case p.Reason == v1alpha1.ReasonVerificationFailed:
		return cause + ". To see the details and retry, or to --accept the host as it is: " + command
	}
	return cause + ". To try again: " + command
}

// MayReboot says whether an inventory, which may be nil, lets a reset reboot a host that differs from its baseline.
func MayReboot(v *v1alpha1.HostInventory) bool {
	return v != nil && v.Spec.Reset != nil && cmp.Or(v.Spec.Reset.Reboot, v1alpha1.HostRebootNever) != v1alpha1.HostRebootNever
}

func recoverCommand(h *v1alpha1.Host) string {
	return fmt.Sprintf("kubectl guestcluster recover -n %s %s", h.Namespace, h.Name)
}
