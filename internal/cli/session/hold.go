package session

import (
	"context"
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/internal/cli/cmdutil"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// RequestHold reports the command's failure once, and does not wait for the controller's decision.
// It fails if the lease has changed since it was read, for example by an extension.
func (s *Session) RequestHold(ctx context.Context, lease *v1alpha1.ClusterLease) error {
	ctx, cancel := context.WithTimeout(ctx, RequestTimeout)
	defer cancel()
	body := fmt.Appendf(nil, `{"metadata":{"resourceVersion":%q},"spec":{"holderFailed":true}}`, lease.ResourceVersion)
	_, err := s.Guest.ClusterLeases(lease.Namespace).Patch(ctx, lease.Name, types.MergePatchType, body, metav1.PatchOptions{})
	return err
}

// Hold reports the command's failure and prints the controller's decision.
// It returns false if the caller must release the lease. The outcome completes the sentence "The command ...".
func (s *Session) Hold(ctx context.Context, lease *v1alpha1.ClusterLease, outcome string) bool {
	if lease.Spec.HoldOnFailure == nil || ctx.Err() != nil {
		return false
	}
	lease, err := s.patchWithRetry(ctx, "hold", lease, leaseChange{HolderFailed: true})
	if err != nil {
		s.Printf("warning: %v", err)
		return false
	}
	decision, cancel := context.WithTimeout(ctx, ControllerTimeout)
	defer cancel()
	lease, err = s.until(decision, lease, func(l *v1alpha1.ClusterLease) bool { return l.Held() || !l.Wanted() })
	switch {
	case ctx.Err() != nil:
		return false
	case err != nil:
		s.Printf("The command %s. The controller has not yet confirmed the hold of lease %s", outcome, LeaseKey(lease))
	case !lease.Wanted():
		s.Printf("warning: %v", RequireBound(lease))
		return true
	default:
		s.Printf("The command %s. Lease %s is held until %s", outcome, LeaseKey(lease), cmdutil.Timestamp(lease.Status.HeldUntil))
		s.warnIfCapped(lease)
	}
	s.ReportConnect(ctx, lease, "")
	s.reportConsole(lease)
	s.Printf("  Extend:   %s --by 1h", s.LeaseCommand("extend", lease))
	s.Printf("  Release:  %s", s.LeaseCommand("release", lease))
	return true
}
