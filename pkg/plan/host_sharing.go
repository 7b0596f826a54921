package plan

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/internal/host/hostreset"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// SharedMachine returns a warning if a Host of another namespace reports the same machine, or "".
// That namespace controls what its Host reports, so nothing else follows from it.
func (f HostFacts) SharedMachine() string {
	own := f.Host.Status.NodeInfo
	if own == nil || !slices.ContainsFunc(f.SameMachineID, func(other *v1alpha1.Host) bool {
		info := other.Status.NodeInfo
		return other.Namespace != f.Host.Namespace && info != nil && info.MachineID == own.MachineID && !distinctMachines(own, info)
	}) {
		return ""
	}
	return "a Host of another namespace reports the same machine; if both use it, the second to claim it fails to provision. List each machine in one namespace only"
}

// claimant describes the other Host that has a claim which was found on the machine; empty if none.
// Anyone can copy a claim into a Host, so that of another namespace must also have the UID in the claim.
func (f HostFacts) claimant(claim *v1alpha1.HostClaim) string {
	for _, other := range f.SameMachineID {
		switch {
		case claim == nil || other.Spec.Claim == nil || *other.Spec.Claim != *claim:
		case other.Namespace == f.Host.Namespace:
			return fmt.Sprintf("Host %s/%s", other.Namespace, other.Name)
		case other.UID == claim.HostUID:
			return "a Host of another namespace"
		}
	}
	return ""
}

// explain is withRemedy, but does not advise destroying a cluster that another Host has.
func (f HostFacts) explain(p *v1alpha1.HostProblem) string {
	if claimant := f.claimant(p.Claim); claimant != "" {
		return "the claim on the machine belongs to " + claimant + ": wait for its release, or remove the entry from the inventory"
	}
	if f.awaitsConnection() {
		return fmt.Sprintf("%s. The reset is repeated until the host answers, but not after %s. To try now: %s",
			p.Message, hostreset.Deadline(f.Host).UTC().Format(time.RFC3339), recoverCommand(f.Host))
	}
	return f.withRemedy(p)
}

// NextReset says how long it is until a reset that found another claim or never connected is repeated, zero or less
// if it is due. It returns false for any other Host. A forced reset is never repeated unattended.
func (f HostFacts) NextReset(now time.Time) (time.Duration, bool) {
	h := f.Host
	reset := h.Spec.Reset
	if reset == nil || f.Inventory == nil {
		return 0, false
	}
	repeated := hostreset.MetAnotherClaim(reset, reset.Failure) || f.awaitsConnection()
	if !repeated || f.State().Reason != reset.Failure.Reason || f.paused() {
		return 0, false
	}
	check := cmp.Or(h.Status.LastCheck, &v1alpha1.HostCheck{})
	after := check.Time.Add(checkBackoff(check.Failures)).Sub(now)
	switch {
	case !f.awaitsConnection():
		return after, true
	case hostreset.Overdue(h, reset.Failure.Reason, now) != "":
		return 0, false
	}
	return min(after, hostreset.Deadline(f.Host).Sub(now)), true
}

func (f HostFacts) awaitsConnection() bool {
	return hostreset.AwaitsConnection(f.Host) && f.Host.Status.ResetRequestTime != nil
}

// postponeReset keeps the host's own claim, because only a verified reset may remove it (invariant 15).
func (f HostFacts) postponeReset(p *v1alpha1.HostProblem, now time.Time) *v1alpha1.Host {
	h := f.Record(hostjob.Report{ID: fmt.Sprint("reset-", f.Host.Generation), Problem: p}, now)
	h.RequestReset(v1alpha1.HostResetNormal) // gives the next run its name
	h.Spec.Reset.Failure = bounded(p)
	return h
}
