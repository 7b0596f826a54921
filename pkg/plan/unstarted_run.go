package plan

import (
	"cmp"
	"fmt"
	"time"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

const (
	// StartLimit is how long RepeatUnstarted waits for the first step of a run. Tekton's timeouts count
	// this wait, and still leave a reset step its own 15 minutes.
	StartLimit = 3 * time.Minute
	// unstartedBackoff is the minimum time between runs that start no step.
	unstartedBackoff = time.Minute
)

// UnstartedPolicy says what follows an attempt in which no step started. Such an attempt has done nothing.
type UnstartedPolicy int

const (
	// FailUnstarted is for an owner that is replaced or retried when it fails.
	FailUnstarted UnstartedPolicy = iota
	// RetryUnstarted starts further attempts after a refused pod or a failed pull, until the timeout ends.
	RetryUnstarted
	// RepeatUnstarted replaces the run without limit, and counts no attempt.
	RepeatUnstarted
)

// Apply amends the plan for a run.
//
//	accepted                                        unchanged
//	repeated, and being deleted                     repeat
//	repeated, unstarted and ended or at StartLimit  repeat, after a backoff
//	retried, refused and within time                retry, after a backoff
//	waiting, with a cause                           wait as RunBlocked
func (p UnstartedPolicy) Apply(f RunFacts, next RunPlan, now time.Time) RunPlan {
	age, repeats := now.Sub(f.CreatedAt), p == RepeatUnstarted
	blocked := RunPlan{Reason: v1alpha1.ReasonRunBlocked, After: next.After,
		Message: cmp.Or(f.Cause, fmt.Sprintf("no step of PipelineRun %s has started: check that Tekton is running", f.Name))}
	switch {
	case next.Step == RunAccept:
	case repeats && !f.DeletedAt.IsZero():
		next = RunPlan{Step: RunRepeat, Reason: v1alpha1.ReasonRunQueued, Message: "waiting for the deletion of PipelineRun " + f.Name}
		if now.Sub(f.DeletedAt) >= unstartedBackoff {
			next.Reason, next.Message = v1alpha1.ReasonRunBlocked, next.Message+": check its finalizers and pods"
		}
	case repeats && f.Unstarted && (next.Step != RunWait || age >= StartLimit):
		if next = blocked; age >= unstartedBackoff {
			next.Step = RunRepeat
		}
	case p == RetryUnstarted && f.Refused && now.Sub(f.StartedAt) < f.Timeout:
		if next = blocked; age >= unstartedBackoff {
			next = RunPlan{Step: RunRetry, Reason: v1alpha1.ReasonPreparing, Message: "starting another run after " + blocked.Message}
		}
	case next.Step == RunWait && (f.Cause != "" || (repeats && f.State == RunQueued && age >= unstartedBackoff)):
		next = blocked
	}
	return next
}

// SingleRun is Run for a caller that counts attempts itself: a lost run fails.
func SingleRun(f RunFacts, now time.Time) RunPlan {
	switch {
	case f.HandedOff:
		return RunPlan{Step: RunAccept}
	case f.State == RunMissing || f.State == RunCancelled || f.State == RunInterrupted:
		return RunPlan{Step: RunFail, Reason: v1alpha1.ReasonRunLost}
	}
	return Run(f, now)
}
