package session

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/base/denial"
	"opdev.io/guestcluster/internal/base/serverstart"
	"opdev.io/guestcluster/internal/base/sleep"
	"opdev.io/guestcluster/internal/cli/cmdutil"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

const (
	// DefaultHeartbeatTimeout outlasts an outage of two minutes. It frees a killed run's
	// cluster within ten, even if the controller restarts and counts it again.
	DefaultHeartbeatTimeout = 4 * time.Minute
	// MinHeartbeatTimeout keeps heartbeats a second apart, which is the resolution of renewTime.
	MinHeartbeatTimeout  = heartbeatsPerTimeout * time.Second
	heartbeatsPerTimeout = 10
)

// Heartbeat renews the lease until ctx ends. No error stops it: only the controller decides that a lease is lost.
func (s *Session) Heartbeat(ctx context.Context, lease *v1alpha1.ClusterLease, timeout time.Duration) {
	var warnings sync.WaitGroup // a blocked stderr must not delay a heartbeat
	defer warnings.Wait()
	for failing := false; sleep.For(ctx, timeout/heartbeatsPerTimeout); {
		attempt, cancel := context.WithTimeout(ctx, min(RequestTimeout, timeout/4))
		_, err := s.patch(attempt, lease, leaseChange{RenewTime: new(metav1.Now())})
		cancel()
		if err != nil && !failing && ctx.Err() == nil {
			effect := fmt.Sprintf("it ends after %s without a heartbeat", cmdutil.ShortDuration(timeout))
			if denial.WebhookUnreachable(err.Error()) {
				effect = "the controller waits up to an hour for that webhook"
			}
			if apierrors.IsUnauthorized(err) {
				effect = "log in again with the same context, or " + effect
			}
			warnings.Go(func() { s.Printf("warning: renew lease %s: %v; %s", LeaseKey(lease), err, effect) })
		}
		failing = err != nil
	}
}

// AwaitLoss returns why a bound lease has ended, or nil when ctx ends.
func (s *Session) AwaitLoss(ctx context.Context, lease *v1alpha1.ClusterLease) (err error) {
	for {
		lease, err = s.until(ctx, lease, func(l *v1alpha1.ClusterLease) bool { return !l.Wanted() })
		switch {
		case err == nil:
			return RequireBound(lease)
		case errors.Is(err, errLeaseDeleted):
			return err
		case !sleep.For(ctx, serverstart.Window): // the heartbeat reports refusals
			return nil
		}
	}
}
