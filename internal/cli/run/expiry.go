package run

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"opdev.io/guestcluster/internal/base/sleep"
	"opdev.io/guestcluster/internal/cli/cmdutil"
	"opdev.io/guestcluster/internal/cli/session"
	"opdev.io/guestcluster/internal/diagnostics"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

const (
	// holdLead is the time that the request for a hold has to reach the API server.
	holdLead = 5 * time.Second
	// expiryPoll bounds the time for which a shortened lease goes unnoticed.
	expiryPoll = 30 * time.Second
)

// expiryTimes says when a command that still runs gets its diagnostics, and when it counts as hung.
// A short lease has less lead, because diagnostics from the start of a command would not show its hang.
func expiryTimes(bound, expiry time.Time, diagnosticsTimeout time.Duration) (collect, hung time.Time) {
	term := expiry.Sub(bound)
	hung = expiry.Add(-min(holdLead, term/3))
	return hung.Add(-min(diagnosticsTimeout, term/3)), hung
}

// timeLeft applies expiryTimes to a lease. For one that does not expire, both times are always far away.
func (r *Runner) timeLeft(lease *v1alpha1.ClusterLease) (untilCollect, untilHung time.Duration) {
	status, timeout := lease.Status, r.diagnostics.Limits().Timeout
	if status.BoundTime == nil || status.ExpiresAt == nil {
		return expiryPoll, expiryPoll + timeout
	}
	collect, hung := expiryTimes(status.BoundTime.Time, status.ExpiresAt.Time, timeout)
	now := r.Clock.Now()
	return collect.Sub(now), hung.Sub(now)
}

// follow calls step with a fresh read of the lease until ctx ends, because anyone may have extended the lease.
// step returns the time until its next call.
func (r *Runner) follow(ctx context.Context, t *tenancy, step func(*v1alpha1.ClusterLease) time.Duration) {
	for pause := time.Duration(0); sleep.For(ctx, pause); {
		pause = session.RelistPause
		lease, err := r.Reread(ctx, t.lease)
		if err == nil && lease.Wanted() { // The heartbeat and the watch report the other cases.
			pause = min(max(step(lease), pause), expiryPoll)
		}
	}
}

// collectBeforeExpiry saves what --diagnostics asks for while the cluster still exists.
func (r *Runner) collectBeforeExpiry(ctx context.Context, t *tenancy) {
	expiry := t.lease.Status.ExpiresAt
	r.follow(ctx, t, func(lease *v1alpha1.ClusterLease) time.Duration {
		if t.holdRequested.Load() { // The hold has moved the expiry.
			return expiryPoll
		}
		if !lease.Status.ExpiresAt.Equal(expiry) {
			expiry, t.early = lease.Status.ExpiresAt, nil
		}
		untilCollect, untilHung := r.timeLeft(lease)
		t.expiring.Store(untilHung <= 0)
		switch {
		case untilCollect > 0:
			return untilCollect
		case t.early == nil:
			t.early = r.collectEarly(ctx, lease, untilHung)
			return 0
		}
		return untilHung
	})
}

// holdBeforeExpiry runs beside any collection, which a broken cluster can delay. It works until stop is called.
func (r *Runner) holdBeforeExpiry(ctx context.Context, t *tenancy) (stop func()) {
	if r.holdOnFailure.Duration == 0 {
		return func() {}
	}
	return session.Background(ctx, func(ctx context.Context) {
		r.follow(ctx, t, func(lease *v1alpha1.ClusterLease) time.Duration {
			_, untilHung := r.timeLeft(lease)
			due := untilHung <= 0 && !asksForMoreTime(lease) && !r.needsNoHold.Load()
			// A request can have taken effect although its response was lost.
			requested := t.holdRequested.Load() && lease.Spec.HolderFailed
			t.holdRequested.Store(due || requested)
			if due && !requested {
				// A cluster that gets no hold still stops the command, so that the run's other clusters are held.
				requested = t.untested.Load() || r.RequestHold(ctx, lease) == nil
			}
			if requested {
				r.stopCommand(fmt.Errorf("timed out after the ttl of lease %s", session.LeaseKey(lease)))
				<-ctx.Done()
			}
			return untilHung
		})
	})
}

func (t *tenancy) reachedExpiry() bool { return t.expiring.Load() || t.holdRequested.Load() }

// asksForMoreTime is true before the controller has applied an extension. It is also true if the pool
// refuses the time, and the pool would then refuse a hold too.
func asksForMoreTime(lease *v1alpha1.ClusterLease) bool {
	wanted, granted := lease.Spec.TTL, lease.Status.EffectiveTTL
	if wanted == nil || granted == nil {
		return false
	}
	return wanted.Duration.Duration > granted.Duration.Duration
}

// collectEarly writes to a private directory, so that discarding the files cannot touch those of the command.
func (r *Runner) collectEarly(ctx context.Context, lease *v1alpha1.ClusterLease, limit time.Duration) *diagnostics.Summary {
	r.Printf("Lease %s expires at %s, and the command is still running",
		session.LeaseKey(lease), cmdutil.Timestamp(lease.Status.ExpiresAt))
	flags := r.diagnostics
	flags.Dir = filepath.Join(r.dir, "diagnostics-"+lease.Name)
	_ = os.RemoveAll(flags.Dir) // It can have those from before an extension.
	summary, err := r.Collect(ctx, lease, flags.Within(limit))
	if err != nil && ctx.Err() == nil {
		r.Printf("warning: no diagnostics: %v", err)
	}
	return &summary
}

// saveDiagnostics follows the command's end. It discards the early diagnostics, unless it gets no better ones.
func (r *Runner) saveDiagnostics(ctx context.Context, t *tenancy, e ending) {
	flags := r.diagnosticsOf(t)
	if flags.Dir == "" {
		return
	}
	hasEarly := t.early != nil && t.early.Dir != ""
	var final diagnostics.Summary
	tooLate := hasEarly && t.reachedExpiry()
	if e.diagnose && !tooLate {
		final = r.CollectOrWarn(ctx, t.lease, flags)
	}
	if !hasEarly || final.Replaces(*t.early) {
		return
	}
	summary, err := t.early.CopyTo(flags.Dir)
	if err != nil {
		r.Printf("warning: no diagnostics: %v", err)
		return
	}
	r.Printf("  %s", summary)
}
