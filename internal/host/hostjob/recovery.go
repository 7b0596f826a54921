package hostjob

import (
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// Annotations returns the annotations by which an administrator acts on a Host, in the order in which they apply.
func Annotations() []string {
	return []string{guestcluster.AcceptHostKeyAnnotation, guestcluster.RecheckAnnotation,
		guestcluster.AcceptStateAnnotation, guestcluster.ForceResetAnnotation, guestcluster.RetryResetAnnotation}
}

// ReportedProblem returns the problem of a Host's last run if it has this reason, and else the zero value.
func ReportedProblem(h *v1alpha1.Host, reason v1alpha1.Reason) v1alpha1.HostProblem {
	var p *v1alpha1.HostProblem
	if reset := h.Spec.Reset; reset != nil {
		p = reset.Failure
	} else if check := h.Status.LastCheck; check != nil {
		p = check.Problem
	}
	if p == nil || p.Reason != reason {
		return v1alpha1.HostProblem{}
	}
	return *p
}
