// Package recovery decides what the commands recover, drain and uncordon do with a Host, and renders what they found. It sends no requests.
package recovery

import (
	"cmp"
	"encoding/json"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/base/plural"
	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// Facts is what was read about a host.
type Facts struct {
	Host *v1alpha1.Host
	// Inventory is empty if it could not be read.
	Inventory *v1alpha1.HostInventory
	// Differences from the baseline, as the host's report lists them.
	Differences []string
	// Unread says why Differences is not the whole list.
	Unread string
}

// WithHost returns the facts of a later version of the Host, without differences.
func (f Facts) WithHost(h *v1alpha1.Host) Facts { return Facts{Host: h, Inventory: f.Inventory} }

// DifferencesID is empty unless the host is quarantined for differences that its report lists.
func (f Facts) DifferencesID() string { return f.problem().DifferencesID }

// WithReport adds the differences in a report. Whoever can edit ConfigMaps can change
// a report, so the list counts as whole only if it has the ID that the Host names.
func (f Facts) WithReport(text string) Facts {
	var report hostjob.Report
	err := json.Unmarshal([]byte(text), &report)
	switch id := f.DifferencesID(); {
	case err == nil && hostjob.DifferencesID(report.Differences) == id:
		f.Differences = report.Differences
	case err == nil && report.OmittedDifferences > 0 && report.Problem != nil && report.Problem.DifferencesID == id:
		f.Differences = report.Differences
		f.Unread = plural.Count(report.OmittedDifferences, "more difference", "more differences") +
			", which only the log of the reset has"
	default:
		f.Unread = "ConfigMap " + f.Host.StateName() + " does not have the list of the last reset; a retry writes it again"
	}
	return f
}

// InService says whether the host needs no recovery.
func (f Facts) InService() bool {
	return f.phase() == v1alpha1.HostAvailable || f.phase() == v1alpha1.HostInUse
}

// Sound says whether the host is in service, or is out of it only because it is drained.
func (f Facts) Sound() bool { return f.InService() || f.drained() }

func (f Facts) drained() bool { return f.reason() == v1alpha1.ReasonHostDrained }

// OutOfService says whether the host failed a check or a reset, or is free and paused or drained.
func (f Facts) OutOfService() bool {
	return f.phase() == v1alpha1.HostQuarantined || f.phase() == v1alpha1.HostUnavailable
}

func (f Facts) phase() v1alpha1.HostPhase { return cmp.Or(f.Host.Status.Phase, v1alpha1.HostChecking) }

func (f Facts) ready() metav1.Condition {
	return *cmp.Or(meta.FindStatusCondition(f.Host.Status.Conditions, v1alpha1.ConditionReady), &metav1.Condition{})
}

// limits says which roles the host is not suitable for, and why.
func (f Facts) limits() string {
	return cmp.Or(meta.FindStatusCondition(f.Host.Status.Conditions, v1alpha1.ConditionSuitable), &metav1.Condition{}).Message
}

func (f Facts) reason() v1alpha1.Reason { return v1alpha1.Reason(f.ready().Reason) }

// problem is what the last run reported, if it is the cause of the condition Ready.
func (f Facts) problem() v1alpha1.HostProblem { return hostjob.ReportedProblem(f.Host, f.reason()) }

// reconciled says whether the status describes the spec, and no annotation is left to apply.
func (f Facts) reconciled() bool {
	for _, key := range hostjob.Annotations() {
		if _, pending := f.Host.Annotations[key]; pending {
			return false
		}
	}
	return f.reason() != "" && f.ready().ObservedGeneration == f.Host.Generation
}
