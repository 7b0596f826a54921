package lessee

import (
	"encoding/json"
	"fmt"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// CanRelease refuses a holder that has no lease of its own to release.
func (h *Holder) CanRelease() *Problem {
	if p := h.Validate(); p != nil {
		return p
	}
	if h.Bare() {
		return Invalid("this run belongs to no PipelineRun, so it holds no lease; " +
			"delete the ClusterLease that the result lease of the acquire names")
	}
	return nil
}

// SetTestResult parses the param test-result: a status of Tekton, or a result of a Konflux test as a word or as JSON.
func (h *Holder) SetTestResult(value string) *Problem {
	word := value
	var output struct{ Result string }
	if json.Unmarshal([]byte(value), &output) == nil && output.Result != "" {
		word = output.Result
	}
	switch strings.ToLower(strings.TrimSpace(word)) {
	case "failed", "failure", "error":
		h.TestFailed = true
	case "", "succeeded", "completed", "none", "success", "warning", "skipped":
		h.TestFailed = false
	default:
		return Invalid("param test-result is %.80q: use Succeeded or Failed, or pass $(tasks.status)", value)
	}
	return nil
}

// Return is what a release has to do.
type Return struct {
	// Release says that spec.release is to be set.
	Release bool
	// Text is what was done, for people; it holds once the lease is patched.
	Text string
	// Problem refuses the release.
	Problem *Problem

	// failed says that spec.holderFailed is to be set.
	failed bool
	// releasedBy is the finally task that the lease is to be marked with.
	releasedBy string
}

// Changes reports whether the lease is to be patched.
func (r Return) Changes() bool { return r.Release || r.failed || r.releasedBy != "" }

// Patch is the merge patch that carries out the release. It applies only to the lease as it was read.
func (r Return) Patch(lease *v1alpha1.ClusterLease) []byte {
	patch := struct {
		Metadata metav1.ObjectMeta         `json:"metadata"`
		Spec     v1alpha1.ClusterLeaseSpec `json:"spec"`
	}{
		metav1.ObjectMeta{UID: lease.UID, ResourceVersion: lease.ResourceVersion},
		v1alpha1.ClusterLeaseSpec{Release: r.Release, HolderFailed: r.failed},
	}
	if r.releasedBy != "" {
		metav1.SetMetaDataAnnotation(&patch.Metadata, guestcluster.ReleasedByAnnotation, r.releasedBy)
	}
	raw, _ := json.Marshal(patch) // strings and booleans always encode
	return raw
}

// Release decides what to do with the holder's lease; nil when there is none.
// Nothing to release is success.
//
// Tekton starts all finally tasks at once, so one of them only marks a bound lease, and the controller ends it.
// The controller cannot see a remote run, whose release must wait for the other finally tasks itself.
func (h *Holder) Release(lease *v1alpha1.ClusterLease) Return {
	switch {
	case lease == nil:
		return Return{Text: fmt.Sprintf("nothing to release: there is no lease %s/%s", h.Namespace, h.LeaseName())}
	case !h.Holds(lease):
		return Return{Problem: conflict("lease %s/%s belongs to another holder: not released", lease.Namespace, lease.Name)}
	case !lease.Wanted():
		return Return{Text: "nothing to release: " + endText(lease)}
	}
	bound, refusal := lease.Status.Phase == v1alpha1.LeaseBound, lease.Status.HoldRefusal()
	mayHold := bound && lease.Spec.HoldOnFailure != nil && refusal == ""
	failed := h.TestFailed && !h.Cancelled
	deferred := bound && h.Finally && !h.Remote
	r := Return{Release: !deferred, Text: fmt.Sprintf("released lease %s/%s", lease.Namespace, lease.Name)}
	if deferred {
		r.releasedBy = h.PipelineTask
		r.Text += " (its cluster stays until the run ends, if a finally task may use it)"
	}
	switch {
	case mayHold && (failed || lease.Spec.HolderFailed):
		return Return{failed: true, releasedBy: r.releasedBy, Text: failedText(lease, deferred)}
	case mayHold && !h.Remote:
		return Return{Text: deferredText(lease)}
	case mayHold && h.Cancelled:
		r.Text += " without a hold: the run was cancelled"
	case mayHold:
		r.Text += " without a hold: the param test-result reports no failure"
	case refusal != "":
		r.Text += " without a hold: " + refusal
	}
	return r
}

// endText says why a lease is no longer wanted.
func endText(lease *v1alpha1.ClusterLease) string {
	name, reason := lease.Namespace+"/"+lease.Name, lease.Status.BoundReason()
	switch {
	case lease.Ending() && reason != "" && reason != v1alpha1.ReasonReleased:
		return fmt.Sprintf("lease %s has ended: %s: %s", name, reason, lease.Status.BoundMessage())
	case lease.Ending() || lease.Spec.Release:
		return "lease " + name + " was already released"
	}
	return "lease " + name + " was deleted"
}
