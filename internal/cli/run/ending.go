package run

import (
	"context"
	"slices"
	"time"

	"opdev.io/guestcluster/internal/base/sleep"
	"opdev.io/guestcluster/internal/cli/cmdutil"
)

// holdDelay allows for GitLab's Docker executor, which waits one to six seconds for each process that it signals.
const holdDelay = 10 * time.Second

// ending says what precedes or replaces a release.
type ending struct {
	diagnose, hold bool
	// failed is set if the command has exited with an error by itself. Any other hold follows a timeout.
	failed bool
}

func (e ending) outcome() string {
	if e.failed {
		return "failed"
	}
	return "timed out"
}

// endAll releases or holds the leases that remain when the command has ended.
// Some CI runners cancel a job by signalling its processes one by one, so the command fails before run gets its signal.
// Without a terminal, a failure is therefore held only if no signal arrives within holdDelay.
func (r *Runner) endAll(ctx context.Context, remaining []*tenancy, e ending) {
	isTested := func(t *tenancy) bool { return !t.untested.Load() }
	wantsHold := e.failed && r.holdOnFailure.Duration > 0 && slices.ContainsFunc(remaining, isTested)
	awaitsSignal := ctx.Err() == nil && !cmdutil.IsTerminal(r.child.Stderr)
	delayed := wantsHold && awaitsSignal
	if !delayed {
		for _, t := range remaining {
			r.end(ctx, t, e)
		}
		return
	}
	due := time.Now().Add(holdDelay)
	r.Printf("Waiting %s before the hold, in case the job was cancelled", holdDelay)
	for _, t := range remaining {
		t.whileUsed.run()
		t.whileUsed.add(r.holdBeforeExpiry(ctx, t))
	}
	for _, t := range remaining {
		r.saveDiagnostics(ctx, t, e)
	}
	sleep.For(ctx, time.Until(due))
	for _, t := range remaining {
		r.holdOrRelease(ctx, t, e)
	}
}

// end releases or holds a lease that the caller has reserved.
func (r *Runner) end(ctx context.Context, t *tenancy, e ending) {
	t.whileUsed.run()
	// The command may call kind delete cluster in its grace period, which must not undo the hold.
	stopped := t.holdRequested.Load() && !r.needsNoHold.Load()
	e.hold = e.hold || stopped
	if e.hold && r.diagnostics.Dir != "" {
		t.whileUsed.add(r.holdBeforeExpiry(ctx, t))
	}
	r.saveDiagnostics(ctx, t, e)
	r.holdOrRelease(ctx, t, e)
}

func (r *Runner) holdOrRelease(ctx context.Context, t *tenancy, e ending) {
	t.whileUsed.run()
	if !e.hold || t.untested.Load() || !r.Hold(ctx, t.lease, e.outcome()) {
		r.ReleaseOrWarn(ctx, t.lease)
	}
	t.whileLeased.run()
}
