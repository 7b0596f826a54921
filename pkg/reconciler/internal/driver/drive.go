package driver

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/catalog"
	"opdev.io/guestcluster/pkg/reconciler/follow"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
	"opdev.io/guestcluster/pkg/runs"
)

// drive is the state of one call of Drive.
type drive struct {
	kit.Clients
	job    Job
	finder follow.Finder
	now    time.Time
	Result
}

// Drive takes one step for the run that status names: it creates the run if status has no UID, and
// follows it otherwise. A job that repeats unstarted runs finds its run by name, so it need not store the status.
func Drive(ctx context.Context, c kit.Clients, job Job, status v1alpha1.RunStatus) (Result, error) {
	d := &drive{Clients: c, job: job, now: c.Clock.Now(), Result: Result{Status: status},
		finder: follow.Finder{Client: c.Tekton, Lister: c.Runs.PipelineRuns(job.Namespace), Namespace: job.Namespace, Warnings: c.Warnings}}
	d.RunFacts = plan.RunFacts{Name: status.Name, Attempt: status.Attempt - status.Disruptions, Timeout: job.Timeout, StartedAt: d.now}
	if status.StartedAt != nil {
		d.StartedAt = status.StartedAt.Time
	}
	d.Failure.Run = status.Name
	err := d.step(ctx)
	if d.Step == plan.RunWait && d.Reason != "" {
		d.After = min(cmp.Or(d.After, follow.PollInterval), follow.PollInterval)
	}
	return d.Result, err
}

func (d *drive) step(ctx context.Context) (err error) {
	recorded := d.Status.UID
	if recorded != "" {
		d.Run, err = d.finder.Recorded(ctx, &d.Status, d.job.Owner.Object)
	} else if d.Run = d.unrecorded(); d.Run == nil {
		return d.start(ctx)
	}
	if d.Run != nil {
		if d.Status.UID = d.Run.UID; recorded != "" && recorded != d.Run.UID {
			d.waitAs(plan.RunRunning) // the new UID is stored before anything follows from its run
			return nil
		}
		err = d.observe(ctx)
	}
	if err != nil {
		return d.unreadable(tektonError(err))
	}
	if d.job.Inspect != nil {
		if err := d.job.Inspect(&d.Attempt); err != nil {
			return err
		}
	}
	d.RunPlan = d.decide()
	d.explainQueue()
	return d.apply(ctx, recorded != "")
}

// unrecorded returns the cached run of a job that repeats, and prepares the facts for it; else nil.
func (d *drive) unrecorded() *pipelinev1.PipelineRun {
	run, err := d.finder.Lister.Get(d.Name)
	if err != nil || d.job.Unstarted != plan.RepeatUnstarted || !metav1.IsControlledBy(run, d.job.Owner.Object) {
		return nil
	}
	d.Status.StartedAt, d.StartedAt = run.CreationTimestamp.DeepCopy(), run.CreationTimestamp.Time
	if run.DeletionTimestamp != nil {
		d.DeletedAt = run.DeletionTimestamp.Time
	}
	return run
}

func (d *drive) start(ctx context.Context) error {
	timeout, continued := d.Timeout, d.job.SharedTimeout && d.Status.StartedAt != nil
	if continued {
		if d.now.Sub(d.StartedAt) >= d.Timeout {
			d.waitAs(plan.RunTimedOut)
			d.Failure = v1alpha1.FailureStatus{Message: fmt.Sprintf("the timeout of %s ended before PipelineRun %s could start: %s", d.Timeout, d.Name, d.job.Reported.Message)}
			return nil
		}
		timeout, d.After = plan.TimeLeft(d.StartedAt, d.now, timeout), follow.PollInterval // no watch reports the timeout
	}
	want, err := d.job.Build(timeout)
	if want == nil || err != nil {
		return err
	}
	d.Catalog.AddPullSecrets(want)
	if runs.HasClaim(want) {
		if want.Spec.TaskRunTemplate.PodTemplate.SecurityContext.FSGroup, err = d.FSGroup(d.job.Namespace); err != nil {
			return err
		}
	}
	limits, err := kit.LimitRanges(ctx, d.Kube, d.job.Namespace)
	if err != nil {
		return err
	}
	fit(want, limits)
	run, err := kit.EnsureOwned(ctx, d.Tekton.TektonV1().PipelineRuns(d.job.Namespace), d.job.Owner, "PipelineRun", want)
	if err != nil {
		return tektonError(err)
	}
	if d.Status.UID = run.UID; !continued {
		d.Status.StartedAt = new(metav1.NewTime(d.now)) // not the server's time: this clock measures the timeout
	}
	d.waitAs(plan.RunQueued)
	return nil
}

// waitAs decides as if the run were in a state, which gives the job's own reason for it.
func (d *drive) waitAs(state plan.RunState) {
	d.State, d.StartedAt = state, d.now
	d.RunPlan = d.job.Decide(d.RunFacts, d.now)
}

func (d *drive) observe(ctx context.Context) error {
	if d.CreatedAt = d.StartedAt; d.job.SharedTimeout {
		d.CreatedAt = d.Run.CreationTimestamp.Time
	}
	taskRuns, err := d.finder.Stand(ctx, d.Run, &d.RunFacts)
	if err != nil {
		return err
	}
	if d.observeQueue() {
		return nil
	}
	if !d.Run.IsDone() {
		if d.Cause, err = d.blockage(ctx); err != nil || d.job.Unstarted != plan.RepeatUnstarted || d.now.Sub(d.CreatedAt) < plan.StartLimit {
			return err
		}
		return d.observeStart(ctx)
	}
	if d.Failure = runs.Failure(d.Run, taskRuns); d.job.Diagnose != nil {
		d.Failure = d.job.Diagnose(d.Run, taskRuns)
	}
	if d.State == plan.RunFailed || d.State == plan.RunInterrupted {
		err = d.observeDisruption(ctx, taskRuns)
		if err != nil || d.Disruption != "" {
			return err
		}
	}
	if d.State == plan.RunSucceeded || d.State == plan.RunInterrupted { // a lost pod counts as started
		return nil
	}
	if d.Cause, _, err = d.finder.Refusal(ctx, d.Run, d.now); err != nil || d.Cause != "" {
		d.Refused, d.Unstarted = true, true
		return err
	}
	if err = d.observeStart(ctx); d.Unstarted {
		d.Cause = fmt.Sprintf("PipelineRun %s started no step: %s", d.Name, d.Failure.Message)
	}
	return err
}

// blockage keeps the reported cause when the blocked task has timed out: Tekton replaces
// its message then, and ends the run only later.
func (d *drive) blockage(ctx context.Context) (string, error) {
	cause, err := d.finder.Blockage(ctx, d.Kube, d.Run, d.now)
	if cause != "" || err != nil || d.job.Reported.Reason != string(v1alpha1.ReasonRunBlocked) {
		return cause, err
	}
	if gaveUp, err := d.finder.GaveUp(ctx, d.Run); !gaveUp {
		return "", err
	}
	return d.job.Reported.Message, nil
}

func (d *drive) observeStart(ctx context.Context) error {
	started, err := d.finder.Started(ctx, d.Kube, d.Run)
	d.Unstarted = !started
	return err
}

// unreadable lets a shared timeout end while a lasting error hides the run.
func (d *drive) unreadable(err error) error {
	wait := kit.Classify(err, nil)
	if wait == nil || !d.job.SharedTimeout {
		return err
	}
	d.State, d.Cause = plan.RunRunning, wait.Message
	next := d.job.Decide(d.RunFacts, d.now)
	if next.Step != plan.RunFail {
		return err
	}
	d.RunPlan = next
	d.explainFailure()
	return nil
}

func (d *drive) apply(ctx context.Context, recorded bool) error {
	client := d.Tekton.TektonV1().PipelineRuns(d.job.Namespace)
	if !recorded && d.Step != plan.RunAccept && d.Step != plan.RunRepeat && (d.Step != plan.RunWait || d.job.Name != nil) {
		// The cache may still show a run that was deleted to repeat it, and whose TaskRuns are gone.
		// It must neither count as an attempt nor be stored.
		if err := kit.Unchanged(ctx, client, d.Run); err != nil {
			return tektonError(err)
		}
	}
	switch d.Step {
	case plan.RunRetry:
		d.Status.Attempt++
		d.Status.Name, d.Status.UID = d.job.Name(d.Status.Attempt), ""
		if d.Disruption == "" {
			return nil
		}
		d.Status.Disruptions++
		if d.Run != nil && !d.Run.IsDone() { // its guest is gone, and its step may not have noticed
			return Delete(ctx, d.Clients, d.Run)
		}
	case plan.RunFail:
		d.explainFailure()
		d.blameMachine(ctx)
	case plan.RunRepeat:
		d.explainDeletion(ctx)
		// A stored UID is cleared first, or the deleted run would count as lost.
		if d.Step, d.Status.UID = plan.RunWait, ""; recorded || d.Run.DeletionTimestamp != nil {
			return nil
		}
		if fresh := d.job.Owner.Fresh; fresh != nil {
			if err := fresh(); err != nil {
				return err
			}
		}
		// The next run's TaskRuns have the same names, so these must be gone before it is created.
		return deleteRun(ctx, d.Clients, d.Run, new(metav1.DeletePropagationForeground))
	}
	return nil
}

// explainFailure adds what the run waited for to the message of a timeout, or of a run that started no step.
func (d *drive) explainFailure() {
	if d.Message != "" {
		d.Failure = v1alpha1.FailureStatus{Run: d.Name, Message: d.Message}
	}
	cause, overdue := "", d.State == plan.RunQueued || d.State == plan.RunRunning
	if overdue {
		cause = d.Cause
	}
	if d.job.Reported.Reason == string(v1alpha1.ReasonRunBlocked) && (overdue || d.State == plan.RunTimedOut || (d.Unstarted && !d.Refused)) {
		cause = cmp.Or(cause, d.job.Reported.Message)
	}
	if cause != "" && !strings.Contains(cause, d.Failure.Message) {
		d.Failure.Message = cause + "; " + d.Failure.Message
	}
}

func tektonError(err error) error {
	if catalog.NotServed(err) {
		return catalog.ErrTektonMissing
	}
	return err
}
