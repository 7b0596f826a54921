package plan

import (
	"fmt"
	"strings"
	"time"

	"opdev.io/guestcluster/internal/base/backoff"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// The backoff is longer than a pool's, because each attempt may download gigabytes.
const (
	minBundleBackoff = time.Minute
	maxBundleBackoff = time.Hour
)

// maxRetriedFailure leaves room for the time of the retry in the conditions of a pool and its leases.
const maxRetriedFailure = 600

// exitUser is the exit code of a step that needs other input, such as after a 404 or a wrong checksum.
const exitUser = 10

// BundleRetryPlan is what the status of a failed bundle says of its next attempt.
type BundleRetryPlan struct {
	// Failures includes the current one.
	Failures int32
	At       time.Time
	// Message is that of the condition Ready.
	Message string
}

// BundleRetry says when a failed bundle is prepared again, and returns false if it is not.
// It counts each failure once, so it can be called again with its result in the status.
func BundleRetry(b *v1alpha1.CRCBundle, now time.Time) (BundleRetryPlan, bool) {
	s := &b.Status
	if !b.IsFailed() || s.Failure == nil || !mayPass(s) {
		return BundleRetryPlan{}, false
	}
	next := BundleRetryPlan{Failures: s.ConsecutiveFailures}
	if s.NextAttemptTime == nil {
		next.Failures++
		next.At = s.Failure.Time.Add(backoff.Doubled(minBundleBackoff, maxBundleBackoff, s.ConsecutiveFailures))
	} else {
		next.At = s.NextAttemptTime.Time
	}
	if next.At.Sub(now) > 2*maxBundleBackoff { // from a wrong clock
		next.At = now
	}
	next.At = next.At.Truncate(time.Second) // as it is stored
	next.Message = fmt.Sprintf("%s; retrying at %s after failure %d",
		v1alpha1.Truncate(FailureText(s.Failure), maxRetriedFailure), next.At.UTC().Format(time.RFC3339), next.Failures)
	return next, true
}

// mayPass is false for a failure that another run would repeat, and for a bundle that has been Ready.
func mayPass(s *v1alpha1.CRCBundleStatus) bool {
	switch v1alpha1.Reason(s.Failure.Reason) {
	case v1alpha1.ReasonRunLost, v1alpha1.ReasonProvisioningTimeout:
		return true
	case v1alpha1.ReasonRunFailed:
		killedTwice := s.OutOfMemoryRun != "" && strings.Contains(s.Failure.Message, "OOMKilled")
		return s.Failure.ExitCode != exitUser && !killedTwice
	}
	return false
}
