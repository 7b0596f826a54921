package release

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/utils/clock"

	"opdev.io/guestcluster/pkg/steps/internal/management"
	"opdev.io/guestcluster/pkg/steps/internal/taskrun"
	"opdev.io/guestcluster/pkg/steps/step"
)

// signalTimeout is within the 30 seconds that a pod has to terminate.
const signalTimeout = 20 * time.Second

// connectRemote turns the clients and the holder to the management cluster, if the pod runs in another.
func (r *Releaser) connectRemote(ctx context.Context) (err error) {
	if r.managementSecret == "" || r.Holder.Remote {
		return nil
	}
	source := management.Source{
		Local: r.local.Config, Namespace: r.local.Namespace, Secret: r.managementSecret,
		Patience: timeout, Pause: r.Pause, Clock: clock.RealClock{},
	}
	r.remote, err = source.Connect(ctx, r.Progress)
	if err != nil {
		return fmt.Errorf("%w; the lease ends by its ttl", err)
	}
	r.Holder.Remote, r.Holder.Namespace = true, r.remote.Namespace
	return r.connectLeases(r.remote.Config)
}

// awaitFinally waits for the finally tasks that may use the cluster of a remote run.
// Only the timeouts of the task and of the run limit the wait.
func (r *Releaser) awaitFinally(ctx context.Context) error {
	if !r.Holder.Remote || !r.Holder.Finally {
		return nil
	}
	var reported []string
	poll := r.Pause
	poll.Cap = 4 * poll.Duration
	return step.Retry(ctx, poll, r.Progress, func(ctx context.Context) error {
		finally, err := r.readFinally(ctx)
		if apierrors.IsForbidden(err) {
			finally.Unreadable, err = []error{err}, nil
		}
		if err != nil {
			return fmt.Errorf("read the finally tasks: %w", err)
		}
		if len(finally.Unfinished) == 0 {
			for _, cause := range finally.Unreadable {
				fmt.Fprintf(r.Progress, "warning: not waiting for what may still use the cluster: %v; to wait, %s\n",
					cause, management.RoleAdvice)
			}
			return nil
		}
		if !slices.Equal(finally.Unfinished, reported) {
			reported = finally.Unfinished
			fmt.Fprintln(r.Progress, "waiting for the finally tasks that may use the cluster:", strings.Join(reported, ", "))
		}
		return step.ErrAgain
	})
}

// readFinally also notes a cancellation. Tekton reports a cancelled task as failed, but such a run gets no hold.
func (r *Releaser) readFinally(ctx context.Context) (taskrun.Finally, error) {
	finally, err := r.local.Finally(ctx, r.Holder.PipelineRun, r.Holder.PipelineTask)
	r.Holder.Cancelled = r.Holder.Cancelled || finally.Cancelled
	return finally, err
}

// releaseAfterSignal ends the leases of a remote run without further waiting, unless a retry of the task will.
// Nothing else would end them before their TTL. It returns the interruption, because the step was stopped either way.
func (r *Releaser) releaseAfterSignal(ctx context.Context, all bool, interruption error) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), signalTimeout)
	defer cancel()
	// The reads of the run's own cluster must leave time for the release.
	reading, cancelReading := context.WithTimeout(ctx, signalTimeout/3)
	defer cancelReading()
	retry, _ := r.local.RetryFollows(reading, r.Holder.RunName, r.pod) // A TaskRun that cannot be read promises no retry.
	finally, _ := r.readFinally(reading)                               // A run that cannot be read does not count as cancelled.
	if retry && !finally.TimesOut {
		return fmt.Errorf("%w; a retry of this task releases the lease", interruption)
	}
	if r.testResult == konfluxResult {
		r.readTestResult(reading)
	}
	err := r.connectRemote(ctx)
	if err == nil {
		err = step.Retry(ctx, r.Pause, r.Progress, func(ctx context.Context) error { return r.releaseEach(ctx, all) })
	}
	if err != nil {
		return fmt.Errorf("%w; the lease ends by its ttl: %v", interruption, err)
	}
	return interruption
}
