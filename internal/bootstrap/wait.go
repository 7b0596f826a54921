package bootstrap

import (
	"context"
	"errors"
	"fmt"
	"time"

	"k8s.io/client-go/rest"

	"opdev.io/guestcluster/internal/base/sleep"
)

const firstInterval, maxInterval = 50 * time.Millisecond, time.Second

// poll repeats check until it holds or returns ErrRejected. A limit of zero means none.
func (e *engine) poll(parent context.Context, subject string, limit time.Duration, client rest.Interface, check Check) error {
	ctx := parent
	if limit > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeoutCause(parent, limit, fmt.Errorf("%w after %s", ErrTimeout, limit))
		defer cancel()
	}
	var last string
	for interval := firstInterval; ; interval = min(2*interval, maxInterval) {
		err := check(ctx, client)
		if err == nil || errors.Is(err, ErrRejected) {
			return err
		}
		// A request that was cancelled says less than the one before it.
		if !sleep.Ended(ctx) && err.Error() != last {
			last = err.Error()
			fmt.Fprintf(e.Log, "Waiting for %s: %s\n", subject, last)
		} else if last == "" {
			last = err.Error()
		}
		if !sleep.For(ctx, interval) {
			return fmt.Errorf("%s (waiting for %s: %w)", last, subject, context.Cause(ctx))
		}
	}
}

// task is work in the background. Its failure aborts the run.
type task struct {
	cancel context.CancelFunc
	done   chan struct{}
	err    error
}

func (e *engine) startTask(ctx context.Context, work func(context.Context) error) *task {
	ctx, cancel := context.WithCancel(ctx)
	t := &task{cancel: cancel, done: make(chan struct{})}
	go func() {
		defer close(t.done)
		if t.err = work(ctx); t.err != nil && ctx.Err() == nil {
			e.abort(t.err)
		}
	}()
	return t
}

func (t *task) wait() error {
	<-t.done
	return t.err
}

func (e *engine) stopTasks() {
	for _, t := range []*task{e.round, e.monitor} {
		if t != nil {
			t.cancel()
			<-t.done
		}
	}
	e.round, e.monitor = nil, nil
}

func (e *engine) startRound(ctx context.Context, client rest.Interface, limit time.Duration) {
	check := e.Manifests.Try
	if e.state.Done[StageReportingSuccess] {
		check = e.patient(check, e.Manifests.requiredExist)
	}
	e.round = e.startTask(ctx, func(ctx context.Context) error {
		return e.poll(ctx, "the manifests", limit, client, check)
	})
}

// patient returns a check that also holds once the lesser one has held for e.Patience.
func (e *engine) patient(check, lesser Check) Check {
	var since time.Time
	return func(ctx context.Context, client rest.Interface) error {
		err := check(ctx, client)
		switch {
		case err == nil || e.Patience == 0 || ctx.Err() != nil || lesser(ctx, client) != nil:
			since = time.Time{}
		case since.IsZero():
			since = time.Now()
		case time.Since(since) >= e.Patience:
			fmt.Fprintf(e.Log, "Warning: continuing after %s: %v\n", e.Patience, err)
			return nil
		}
		return err
	}
}

func (e *engine) detectOutage(ctx context.Context) error {
	for sleep.For(ctx, maxInterval) {
		if err := e.poll(ctx, "the temporary API server", e.Timeouts.Outage, e.Temporary, reachable); err != nil {
			return err
		}
	}
	return nil
}
