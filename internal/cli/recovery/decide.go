package recovery

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"golang.org/x/crypto/ssh"

	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// Request is what the user asks for. At most one field is set; with none, named hosts are retried.
type Request struct {
	All, Accept, ForceReset bool
	// Change is set by the commands drain and uncordon. It combines with All.
	Change Change
	// Fingerprints are the host keys to accept.
	Fingerprints []string
}

func (r Request) retriesNamedHosts() bool {
	return !r.All && !r.Accept && !r.ForceReset && len(r.Fingerprints) == 0
}

// Decision is what to do with a host. The zero value leaves it alone.
type Decision struct {
	// Annotation and Value are set on the Host.
	Annotation, Value string
	// Change is made instead of setting an annotation.
	Change Change
	// Confirm is the ID of what the user must confirm first.
	Confirm string
	// Wait is true if the host has a result to wait for.
	Wait bool
	// Refused is true if the request cannot return the host to service.
	Refused bool
	// Text names the action, or says why there is none.
	Text string
}

// Refuse returns the decision to leave a host out of service.
func Refuse(why string) Decision { return Decision{Refused: true, Text: why} }

func annotate(key, value, action string) Decision {
	return Decision{Annotation: key, Value: value, Wait: true, Text: action}
}

func recheck() Decision { return annotate(guestcluster.RecheckAnnotation, "now", "repeat the check") }

// Decide says what a request does with a host.
func Decide(f Facts, r Request) Decision {
	switch {
	case r.Change != "":
		return r.Change.decide(f, r.All)
	case !f.reconciled():
		return Decision{Wait: true, Text: "wait for the controller"}
	case f.phase() == v1alpha1.HostInUse && r.ForceReset:
		return Refuse("its cluster is in use; release the lease, or delete the spare or the Machine, " +
			"unless that is an only control plane")
	case f.phase() == v1alpha1.HostAvailable && f.limits() != "" && r.retriesNamedHosts():
		return recheck()
	case f.InService():
		return Decision{Text: "nothing to recover"}
	case f.drained():
		return Decision{Refused: !r.All, Text: "it is drained, and stays out of service until it is uncordoned"}
	case f.Host.Spec.Paused || f.Inventory.Spec.Paused || f.reason() == v1alpha1.ReasonHostPaused:
		return Decision{Refused: !r.All, Text: "it is paused; unset paused in HostInventory " + f.Host.Spec.InventoryRef.Name}
	case f.reason() == v1alpha1.ReasonInventoryNotFound || f.reason() == v1alpha1.ReasonForeignObject:
		return Refuse("no inventory manages it")
	case !f.OutOfService():
		return Decision{Wait: true, Text: "wait for the result"}
	case r.Accept:
		return f.accept()
	case r.ForceReset:
		return f.forceReset()
	case len(r.Fingerprints) > 0:
		return f.acceptKey(r.Fingerprints)
	}
	return f.retry(r.All)
}

func (f Facts) retry(all bool) Decision {
	switch reset := f.Host.Spec.Reset; {
	case f.phase() == v1alpha1.HostUnavailable:
		return recheck()
	case reset == nil || f.reason() == v1alpha1.ReasonConsumerLost:
		return Refuse("no consumer released it, so there is no reset to retry")
	case all && reset.Mode == v1alpha1.HostResetAcceptState && f.reason() == v1alpha1.ReasonHostOccupied:
		// accept-state also applies to a cluster that nobody released.
		return Refuse("a retry would destroy the cluster that accept-state found; to do that, name the host")
	}
	return annotate(guestcluster.RetryResetAnnotation, f.Host.Spec.MachineID, "repeat the reset")
}

// unlistedDifferences starts the message of earlier releases, whose reports have no list and no ID.
const unlistedDifferences = "the host differs from its baseline: "

func (f Facts) accept() Decision {
	p := f.problem()
	d := annotate(guestcluster.AcceptStateAnnotation, f.Host.Spec.MachineID, "accept the host as it is, without comparing it with a baseline")
	d.Confirm = hostjob.DifferencesID([]string{string(f.Host.UID), p.Message})
	switch {
	case p.DifferencesID != "" && hostjob.DifferencesID(f.Differences) != p.DifferencesID:
		return Refuse("its differences cannot all be shown, so they are not accepted")
	case p.DifferencesID != "":
		d.Value, d.Confirm, d.Text = p.DifferencesID, p.DifferencesID, "keep the differences for all later leases"
	case strings.HasPrefix(p.Message, unlistedDifferences):
		return Refuse("an earlier release wrote its report, which may not name every difference; retry without --accept first")
	case f.phase() != v1alpha1.HostQuarantined || (p.Reason != v1alpha1.ReasonMachineIDChanged && p.Reason != v1alpha1.ReasonVerificationFailed):
		return Refuse(fmt.Sprintf("--accept applies to differences and to a changed machine-id, not to %s", f.reason()))
	}
	return d
}

func (f Facts) forceReset() Decision {
	h, found := f.Host, f.problem().Claim
	claim := cmp.Or(found, h.Spec.Claim)
	if claim == nil {
		return Refuse("it has no claim of Guestcluster, and --force-reset removes no other installation")
	}
	consumer := "consumer " + string(claim.ConsumerUID)
	if ref := h.Spec.ConsumerRef; ref != nil && found == nil {
		consumer = ref.Kind + " " + ref.Name
	}
	d := annotate(guestcluster.ForceResetAnnotation, h.Spec.MachineID, "destroy the cluster of "+consumer)
	d.Confirm = hostjob.DifferencesID([]string{guestcluster.ForceResetAnnotation, string(h.UID), string(claim.ConsumerUID)})
	return d
}

func (f Facts) acceptKey(fingerprints []string) Decision {
	key, _, _, _, err := ssh.ParseAuthorizedKey([]byte(f.problem().PresentedKey))
	switch {
	case err != nil && f.reason() == v1alpha1.ReasonHostKeyChanged:
		return Refuse("its key conflicts with known_hosts; correct that in the credentials Secret, then retry")
	case err != nil:
		return Refuse("it reports no changed key")
	}
	presented := ssh.FingerprintSHA256(key)
	if !slices.Contains(fingerprints, presented) {
		return Refuse("it presents another key, " + presented)
	}
	return annotate(guestcluster.AcceptHostKeyAnnotation, presented, "pin the key "+presented)
}

// AwaitingController is the progress of a Host whose last change the controller has not handled.
const AwaitingController = "waiting for the controller"

// Progress compares a Host with the one on which the decision was made. It returns what there
// still is to wait for, and then the decision, which becomes a refusal if the controller refused it.
func (d Decision) Progress(before, now *v1alpha1.Host) (awaited string, result Decision) {
	f, checks := Facts{Host: now}, d.Annotation == guestcluster.RecheckAnnotation
	// The controller removes the annotation before it writes the status.
	unchecked := checks && f.phase() == before.Status.Phase && !checkedSince(before, now)
	switch {
	case d.Change != "" && now.Spec.Drain != (d.Change == Drain):
		return "", Refuse("another user has changed its spec.drain")
	case !f.reconciled():
		return AwaitingController, d
	case d.Change == Drain:
		return d.drainProgress(f)
	case f.InService() && !unchecked, f.reason() == v1alpha1.ReasonHostPaused:
		return "", d
	case f.phase() == v1alpha1.HostChecking, unchecked:
		return "the host is being checked", d
	case f.phase() == v1alpha1.HostResetting && (f.reason() == v1alpha1.ReasonHostResetting || f.reason() == v1alpha1.ReasonRunBlocked):
		return f.ready().Message, d
	case d.Annotation != "" && !checks && now.Generation == before.Generation: // each of these changes the spec
		return "", Refuse(fmt.Sprintf("the controller refused %s; the Host's Event AnnotationRefused has the cause", d.Annotation))
	}
	return "", d
}

func checkedSince(before, now *v1alpha1.Host) bool {
	return now.Status.LastCheck != nil && (before.Status.LastCheck == nil || before.Status.LastCheck.ID != now.Status.LastCheck.ID)
}
