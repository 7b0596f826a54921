package plan

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/base/backoff"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

const (
	minDeprovisionBackoff = 10 * time.Second
	maxDeprovisionBackoff = 15 * time.Minute
)

// DeprovisionPipeline returns the Pipeline that must still succeed before an instance is gone, or "".
// The pool, which may be nil, overrides the instance's immutable spec as long as both provision with
// the same Pipeline. That covers instances that are older than the field.
func DeprovisionPipeline(i *v1alpha1.ClusterInstance, pool *v1alpha1.ClusterPool) string {
	own, ofPool := i.Spec.Provisioning, ""
	if own == nil || !i.IsAssigned() || i.DeprovisionEnded() {
		return ""
	}
	if pool != nil && !i.Standalone() && pool.UID == i.Spec.PoolRef.UID {
		if p := pool.Spec.Provisioning; p != nil && p.Pipeline == own.Pipeline && p.DeprovisionPipeline != p.Pipeline {
			ofPool = p.DeprovisionPipeline
		}
	}
	switch {
	case i.Status.Deprovision != nil:
		return cmp.Or(ofPool, i.Status.Deprovision.Pipeline)
	case own.DeprovisionPipeline != "":
		return "" // status.deprovision is written before the first run
	}
	return ofPool
}

// DeprovisionFacts describes an instance that has yet to be deprovisioned.
type DeprovisionFacts struct {
	Instance *v1alpha1.ClusterInstance
	Pipeline string
	// State and Failure describe the recorded run, if it has a UID.
	State   RunState
	Failure v1alpha1.FailureStatus
	// Timeout bounds one attempt.
	Timeout time.Duration
}

// DeprovisionPlan is the status to record, and whether to create the run that it names.
type DeprovisionPlan struct {
	Start   bool
	Status  v1alpha1.DeprovisionStatus
	Reason  v1alpha1.Reason
	Message string
}

// Deprovision decides the next step. There is no limit on attempts.
//
//	annotated with its UID           abandon
//	no attempt recorded              record attempt 0
//	run not created                  start it when the backoff is over
//	succeeded                        complete
//	queued or running, within time   wait
//	else                             record the failure and the next attempt
func Deprovision(f DeprovisionFacts, now time.Time) DeprovisionPlan {
	i, next := f.Instance, DeprovisionPlan{Reason: v1alpha1.ReasonDeprovisioning}
	s := &next.Status
	if i.Status.Deprovision != nil {
		*s = *i.Status.Deprovision.DeepCopy()
	}
	s.Pipeline = f.Pipeline
	switch {
	case i.Annotations[guestcluster.SkipDeprovisionAnnotation] == string(i.UID):
		s.NextAttemptTime, next.Reason = nil, v1alpha1.ReasonDeprovisionAbandoned
		next.Message = fmt.Sprintf("an administrator gave up on Pipeline %s: external resources of %s (UID %s) may remain", f.Pipeline, i.DerivedName(), i.UID)
		return next
	case s.Run == nil:
		s.Run = &v1alpha1.RunStatus{Name: i.DeprovisionRunName(0)}
	case s.Run.UID == "":
		// A time beyond the longest backoff comes from a wrong clock.
		at := s.NextAttemptTime
		next.Start = at == nil || !at.After(now) || at.Sub(now) > 2*maxDeprovisionBackoff
	case f.State == RunSucceeded:
		s.CompletionTime, next.Reason = ptrTime(now), v1alpha1.ReasonDeprovisioned
		next.Message = "PipelineRun " + s.Run.Name + " succeeded"
		return next
	default:
		if failure := f.failure(s.Run, now); failure != nil {
			attempt := s.Run.Attempt + 1
			s.NextAttemptTime = ptrTime(now.Add(backoff.Doubled(minDeprovisionBackoff, maxDeprovisionBackoff, s.Run.Attempt)))
			s.LastFailure, s.Run = failure, &v1alpha1.RunStatus{Name: i.DeprovisionRunName(attempt), Attempt: attempt}
		}
	}
	cause := "waiting for PipelineRun " + s.Run.Name
	if s.LastFailure != nil {
		next.Reason, cause = v1alpha1.ReasonDeprovisionFailed, "retrying after "+FailureText(s.LastFailure)
	}
	next.Message = DeprovisionMessage(i, cause)
	return next
}

// failure returns nil while the run may still succeed.
func (f DeprovisionFacts) failure(run *v1alpha1.RunStatus, now time.Time) *v1alpha1.FailureStatus {
	failure, reason := f.Failure, v1alpha1.ReasonRunFailed
	switch f.State {
	case RunQueued, RunRunning:
		if run.StartedAt != nil && now.Sub(run.StartedAt.Time) < f.Timeout+runGrace {
			return nil
		}
		failure.Message = fmt.Sprintf("it did not end within %s: check that Tekton is running", f.Timeout)
	case RunMissing, RunCancelled:
		reason, failure.Message = v1alpha1.ReasonRunLost, "it was deleted or cancelled"
	}
	failure.Reason, failure.Run, failure.Time = string(reason), run.Name, metav1.NewTime(now)
	failure.Message = quote(failure.Message)
	return &failure
}

const giveUp = "; to give up"

// DeprovisionBlockage returns the cause of a blocked deprovisioning as a condition with the reason RunBlocked; else an empty one.
func DeprovisionBlockage(i *v1alpha1.ClusterInstance) (blockage metav1.Condition) {
	if c := meta.FindStatusCondition(i.Status.Conditions, v1alpha1.ConditionDeprovisioned); c != nil && c.Reason == string(v1alpha1.ReasonDeprovisionBlocked) {
		blockage.Reason = string(v1alpha1.ReasonRunBlocked)
		blockage.Message, _, _ = strings.Cut(c.Message, giveUp)
	}
	return blockage
}

// DeprovisionMessage adds the command that gives up to the cause of a wait.
func DeprovisionMessage(i *v1alpha1.ClusterInstance, cause string) string {
	command := fmt.Sprintf(giveUp+" and leave external resources behind: kubectl annotate --overwrite -n %s clusterinstance %s %s=%s",
		i.Namespace, i.Name, guestcluster.SkipDeprovisionAnnotation, i.UID)
	return v1alpha1.Truncate(cause, maxWaitMessage-len(command)) + command
}

// DeprovisionStuck reports whether deprovisioning has failed, is blocked, or is overdue by the timeout of one attempt.
func DeprovisionStuck(i *v1alpha1.ClusterInstance, timeout time.Duration, now time.Time) bool {
	since := i.DeletionTimestamp
	if i.IsFailed() {
		since = &i.Status.Failure.Time
	}
	if since == nil || i.Status.Deprovision == nil || i.DeprovisionEnded() {
		return false
	}
	return meta.IsStatusConditionFalse(i.Status.Conditions, v1alpha1.ConditionDeprovisioned) || now.Sub(since.Time) > timeout
}
