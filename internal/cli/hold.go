package cli

import (
	"context"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// hold reports the command's failure and prints the controller's decision.
// It returns false if the caller must release the lease.
func (s *session) hold(ctx context.Context, lease *v1alpha1.ClusterLease) bool {
	if lease.Spec.HoldOnFailure == nil || ctx.Err() != nil {
		return false
	}
	lease, err := s.patchWithRetry(ctx, "hold", lease, leaseChange{HolderFailed: true})
	if err != nil {
		s.printf("warning: %v", err)
		return false
	}
	decision, cancel := context.WithTimeout(ctx, controllerTimeout)
	defer cancel()
	lease, err = s.until(decision, lease, func(l *v1alpha1.ClusterLease) bool { return l.Held() || !l.Wanted() })
	switch {
	case ctx.Err() != nil:
		return false
	case err != nil:
		s.printf("The command failed. The controller has not yet confirmed the hold of lease %s", leaseKey(lease))
	case !lease.Wanted():
		s.printf("warning: %v", requireBound(lease))
		return true
	default:
		s.printf("The command failed. Lease %s is held until %s", leaseKey(lease), timestamp(lease.Status.HeldUntil))
		s.warnIfCapped(lease)
	}
	s.printf("  Connect:  %s --file %s.kubeconfig", s.leaseCommand("kubeconfig", lease), lease.Name)
	s.reportConsole(lease)
	s.printf("  Extend:   %s --by 1h", s.leaseCommand("extend", lease))
	s.printf("  Release:  %s", s.leaseCommand("release", lease))
	return true
}
