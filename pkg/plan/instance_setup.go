package plan

import (
	"time"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// SetupRun is Run for the run of template.setup. Only a run that was seen to succeed is accepted.
func SetupRun(f RunFacts, now time.Time) RunPlan {
	f.HandedOff = false
	next := Run(f, now)
	switch {
	case next.Reason == v1alpha1.ReasonProvisioningTimeout:
		next.Reason = v1alpha1.ReasonSetupTimeout
	case next.Step == RunFail:
		next.Reason = v1alpha1.ReasonSetupFailed
	case next.Step != RunAccept:
		next.Reason = v1alpha1.ReasonSetupRunning
	}
	return next
}
