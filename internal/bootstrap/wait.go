package bootstrap

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"time"

	"k8s.io/client-go/rest"

	"opdev.io/guestcluster/internal/base/sleep"
)

const firstInterval, maxInterval = 50 * time.Millisecond, time.Second

// numbersInterval is the least time between two log lines of a wait that differ only in numbers, such as ports.
const numbersInterval = 30 * time.Second

var numbers = regexp.MustCompile(`\d+`)

// poll repeats check until it holds or returns ErrRejected. A limit of zero means none.
func (e *engine) poll(parent context.Context, subject string, limit time.Duration, client rest.Interface, check Check) error {
	ctx := parent
	if limit > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeoutCause(parent, limit, fmt.Errorf("%w after %s", ErrTimeout, limit))
		defer cancel()
	}
	var last, logged string
	var loggedAt time.Time
	for interval := firstInterval; ; interval = min(2*interval, maxInterval) {
		err := check(ctx, client)
		if err == nil && logged != "" {
			fmt.Fprintf(e.Log, "Finished waiting for %s\n", subject)
		}
		if err == nil || errors.Is(err, ErrRejected) {
			return err
		}
		// A request that was cancelled says less than the one before it.
		ended := sleep.Ended(ctx)
		if !ended || last == "" {
			last = err.Error()
		}
		sameWords := numbers.ReplaceAllString(last, "") == numbers.ReplaceAllString(logged, "")
		repeats := last == logged || sameWords && time.Since(loggedAt) < numbersInterval
		if !ended && !repeats {
			logged, loggedAt = last, time.Now()
			fmt.Fprintf(e.Log, "Waiting for %s: %s\n", subject, last)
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

func (e *engine) stopRound() {
	if e.round != nil {
		e.round.cancel()
		<-e.round.done
		e.round = nil
	}
}

// endRound stops the background creation of manifests, after giving the current attempt some time to finish. Otherwise
// a request could be cancelled after the API server has accepted it, and its object would later be logged as existing.
func (e *engine) endRound(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	if e.sending.Acquire(ctx, 1) == nil {
		defer e.sending.Release(1)
	}
	e.stopRound()
}

func (e *engine) attempt(ctx context.Context, client rest.Interface) error {
	if err := e.sending.Acquire(ctx, 1); err != nil {
		return err
	}
	defer e.sending.Release(1)
	return e.Manifests.Try(ctx, client)
}

func (e *engine) startRound(ctx context.Context, client rest.Interface, limit time.Duration) {
	check := e.attempt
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
