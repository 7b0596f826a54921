package recovery

import "opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"

// Change is a change of a Host's spec.drain. It is empty for the command recover.
type Change string

// The values are the names of the commands.
const (
	Drain    Change = "drain"
	Uncordon Change = "uncordon"
)

// Goal is what a host is once the command has succeeded.
func (c Change) Goal() string {
	switch c {
	case Drain:
		return "drained"
	case Uncordon:
		return "in service"
	}
	return "recovered"
}

func (c Change) decide(f Facts, all bool) Decision {
	switch {
	case c == Drain:
		return Decision{Change: c, Wait: true, Text: "drain it"}
	case f.Host.Spec.Drain && f.phase() == v1alpha1.HostQuarantined:
		return Decision{Change: c, Wait: true, Text: "end its drain; it stays out of service until you recover it"}
	case f.Host.Spec.Drain:
		return Decision{Change: c, Wait: true, Text: "return it to service"}
	case f.InService() && f.reconciled():
		return Decision{Text: "it is not drained"}
	case f.OutOfService() && f.reconciled():
		return Decision{Refused: !all, Text: "it is not drained, but out of service for another reason"}
	}
	// An earlier uncordon may have been interrupted while it waited.
	return Decision{Wait: true, Text: "wait until it is in service; it is not drained"}
}

// drainProgress ends the wait where only an administrator can go on. The host stays marked.
func (d Decision) drainProgress(f Facts) (awaited string, result Decision) {
	switch {
	case f.drained():
		return "", d
	case f.phase() == v1alpha1.HostQuarantined:
		return "", Refuse("it keeps its baseline until a reset passes, so recover it before you change it; it will then be drained")
	case f.reason() == v1alpha1.ReasonHostPaused:
		return "", Refuse("unset paused in HostInventory " + f.Host.Spec.InventoryRef.Name + "; it will then be reset and drained")
	}
	return f.ready().Message, d
}
