package bootstrap

import (
	"context"
	"errors"
	"fmt"
	"time"

	"golang.org/x/sync/semaphore"

	"opdev.io/guestcluster/internal/base/sleep"
)

const (
	haReplicas = 3
	// minimumHADelay lets a load balancer's health checks find the permanent API servers.
	minimumHADelay = 30 * time.Second
	cleanUpTimeout = time.Minute
)

type engine struct {
	Config
	state state
	// abort ends the run with the error of a background task.
	abort context.CancelCauseFunc
	// round is the background task that creates the manifests. It holds the semaphore sending during each attempt.
	round   *task
	sending *semaphore.Weighted
	// resumed is true if an earlier run has reported bootstrap-success, and this run has not yet called restoreFiles.
	resumed bool
}

type step struct {
	stage Stage
	skip  bool
	run   func(context.Context) error
}

// Run performs the bootstrap, or resumes it. After a failure it tears the temporary
// control plane down. If ctx ends, it leaves everything in place for another run.
func Run(ctx context.Context, config Config) error {
	config.Timeouts = config.Timeouts.withDefaults()
	e := &engine{Config: config, sending: semaphore.NewWeighted(1)}
	if err := e.load(ctx); err != nil {
		return err
	}
	e.resumed = e.state.Done[StageReportingSuccess]
	if !e.resumed {
		if err := e.checkConflicts(ctx); err != nil {
			return err
		}
	}
	err := e.runSteps(ctx)
	if err == nil || ctx.Err() != nil || errors.Is(err, ErrTearDown) || e.Resumable != nil && e.Resumable(err) {
		return err
	}
	if cleanUpErr := e.cleanUp(ctx); cleanUpErr != nil {
		return fmt.Errorf("%w; the tear-down failed too: %v", err, cleanUpErr)
	}
	return err
}

func (e *engine) steps() []step {
	steps := []step{
		{stage: StageStarting, run: e.start},
		{stage: StagePods, run: e.waitForPods},
		{stage: StageControlPlane, run: e.waitForControlPlane, skip: e.Replicas < haReplicas},
		{stage: StageDelay, run: e.waitForLoadBalancer},
		{stage: StageReportingSuccess, run: e.reportSuccess},
		{stage: StageTearDownEvent, run: e.waitForTearDownEvent, skip: e.TearDownEvent.Name == ""},
	}
	manifests := step{stage: StageManifests, run: e.completeManifests}
	finish := step{stage: StageReportingFinish, run: e.reportFinish}
	handOver := step{stage: StageHandingOver, run: e.HandOver, skip: e.HandOver == nil}
	tearDown := step{stage: StageTearingDown, run: e.tearDown}
	switch {
	case !e.TearDownEarly:
		return append(steps, manifests, finish, handOver, tearDown)
	case e.Endpoint == nil: // only the temporary API server can create the manifests
		return append(steps, manifests, handOver, tearDown, finish)
	}
	return append(steps, handOver, tearDown, manifests, finish)
}

func (e *engine) runSteps(ctx context.Context) (tearDownErr error) {
	ctx, e.abort = context.WithCancelCause(ctx)
	defer e.abort(nil)
	defer e.stopRound()
	for _, s := range e.steps() {
		switch err := e.runStep(ctx, s); {
		case err == nil:
		case ctx.Err() != nil && !errors.Is(err, context.Cause(ctx)):
			return context.Cause(ctx)
		case ctx.Err() == nil && errors.Is(err, ErrTearDown):
			tearDownErr = err
		default:
			return err
		}
	}
	if tearDownErr != nil {
		return tearDownErr
	}
	return e.begin(ctx, StageDone)
}

func (e *engine) runStep(ctx context.Context, s step) error {
	if s.skip {
		return nil
	}
	if e.state.Done[s.stage] {
		e.notify(s.stage)
		return nil
	}
	if err := e.begin(ctx, s.stage); err != nil {
		return err
	}
	if e.resumed && !e.state.leaving() {
		e.resumed = false
		if err := e.restoreFiles(ctx); err != nil {
			return err
		}
	}
	if e.round == nil && e.state.Done[StageReportingSuccess] && !e.state.Done[StageManifests] {
		e.startRound(ctx, e.client(), e.Timeouts.Manifests)
	}
	if err := s.run(ctx); err != nil {
		return err
	}
	e.state.Done[s.stage] = true // saved when the next stage begins
	return nil
}

// waitForAnswer must not wait for /readyz: OpenShift's API server becomes ready only after a CRD among the manifests exists.
func (e *engine) waitForAnswer(ctx context.Context) error {
	return e.poll(ctx, "the temporary API server", e.Timeouts.API, e.Temporary, reachable)
}

func (e *engine) start(ctx context.Context) error {
	if err := e.copyFiles(ctx); err != nil {
		return err
	}
	if e.Initialize != nil {
		if err := e.Initialize(ctx); err != nil {
			return err
		}
	}
	if err := e.waitForAnswer(ctx); err != nil {
		return err
	}
	// The first round has no limit of its own: each of the following waits can depend on it.
	e.startRound(ctx, e.Temporary, 0)
	return nil
}

func (e *engine) waitForPods(ctx context.Context) error {
	if e.Join != nil {
		if err := e.Join(ctx); err != nil {
			return err
		}
	}
	return e.withPendingManifests(e.poll(ctx, "the required pods", e.Timeouts.Pods, e.Temporary, podsReady(e.RequiredPods, e.TemporaryNode)))
}

func (e *engine) waitForControlPlane(ctx context.Context) error {
	return e.withPendingManifests(e.poll(ctx, "the permanent control plane", e.Timeouts.ControlPlane, e.Temporary, e.Available))
}

func (e *engine) completeManifests(ctx context.Context) error {
	err := e.round.wait()
	if err != nil || !e.InPlace {
		return err
	}
	return e.waitForOperators(ctx)
}

// withPendingManifests adds a likely cause to a timeout.
func (e *engine) withPendingManifests(err error) error {
	if !errors.Is(err, ErrTimeout) {
		return err
	}
	e.stopRound()
	if e.Manifests.problem != nil {
		return fmt.Errorf("%w; %v", err, e.Manifests.problem)
	}
	return err
}

func (e *engine) waitForLoadBalancer(ctx context.Context) error {
	delay := e.TearDownDelay
	if e.Replicas >= haReplicas {
		delay = max(delay, minimumHADelay)
	}
	if delay > 0 {
		fmt.Fprintf(e.Log, "Load balancers have %s to find the permanent control plane\n", delay)
	}
	sleep.For(ctx, delay)
	return context.Cause(ctx)
}
