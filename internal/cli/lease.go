package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/watch"

	"opdev.io/guestcluster/internal/base/sleep"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

const (
	// watchLifetime bounds the time that a silently broken watch can hide a change.
	watchLifetime = time.Minute
	relistPause   = 500 * time.Millisecond
	// controllerTimeout is how long the controller may take to answer a change of a lease.
	controllerTimeout = 30 * time.Second
)

var errLeaseDeleted = errors.New("was deleted")

// session is what the commands that act on leases work with.
type session struct {
	*clients
	*progress
}

func (o *options) session() (*session, error) {
	c, err := o.clients()
	return &session{c, newProgress(o.ErrOut)}, err
}

func oneLease(command *cobra.Command, args []string) error {
	if len(args) != 1 {
		return usageError(command, fmt.Errorf("expected the name of one lease, got %d arguments", len(args)))
	}
	return nil
}

// boundLease reads the lease that an argument names, which must have a cluster.
func (o *options) boundLease(ctx context.Context, arg string) (*session, *v1alpha1.ClusterLease, error) {
	s, err := o.session()
	if err != nil {
		return nil, nil, err
	}
	key, err := s.qualify(o.enclosing.lease(arg))
	if err != nil {
		return nil, nil, err
	}
	lease, err := s.guest.ClusterLeases(key.Namespace).Get(ctx, key.Name, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		return nil, nil, leaseNotFound(key)
	}
	if err != nil {
		return nil, nil, fmt.Errorf("get lease %s: %w", key, err)
	}
	return s, lease, requireBound(lease)
}

func leaseNotFound(key types.NamespacedName) error {
	return fmt.Errorf("lease %s not found: check its name and namespace with '%s status -n %s'", key, displayName, key.Namespace)
}

func requireBound(lease *v1alpha1.ClusterLease) error {
	switch {
	case lease.DeletionTimestamp != nil:
		return deletedError(lease)
	case lease.Ending() && lease.Status.BoundReason() != v1alpha1.ReasonReleased:
		return fmt.Errorf("lease %s has ended: %s", leaseKey(lease), boundCondition(lease))
	case !lease.Wanted():
		return fmt.Errorf("lease %s has ended: it was released", leaseKey(lease))
	case lease.Status.Phase != v1alpha1.LeaseBound:
		return fmt.Errorf("lease %s has no cluster yet: %s", leaseKey(lease), boundCondition(lease))
	}
	return nil
}

func deletedError(lease *v1alpha1.ClusterLease) error {
	return fmt.Errorf("lease %s %w", leaseKey(lease), errLeaseDeleted)
}

func leaseKey(lease *v1alpha1.ClusterLease) string { return lease.Namespace + "/" + lease.Name }

func boundCondition(lease *v1alpha1.ClusterLease) string {
	if lease.Status.BoundReason() == "" {
		return "the controller has not reconciled it; try '" + displayName + " check -n " + lease.Namespace + "'"
	}
	return fmt.Sprintf("%s: %s", lease.Status.BoundReason(), lease.Status.BoundMessage())
}

// leaseCommand is a command line for the user to copy.
func (c *clients) leaseCommand(verb string, lease *v1alpha1.ClusterLease) string {
	return fmt.Sprintf("%s %s -n %s %s", displayName, verb, lease.Namespace, lease.Name)
}

// printLease writes the lease to stdout if --output is set.
func (o *options) printLease(format outputFormat, lease *v1alpha1.ClusterLease) error {
	if format == "" {
		return nil
	}
	lease = lease.DeepCopy()
	lease.SetGroupVersionKind(v1alpha1.SchemeGroupVersion.WithKind("ClusterLease"))
	lease.ManagedFields = nil
	// Labels, annotations and the spec are the user's own data.
	for n, c := range lease.Status.Conditions {
		lease.Status.Conditions[n].Message = filterOf(o.Out).target.Rewrite(c.Message)
	}
	return printStructured(withoutFlags(o.Out), format, lease)
}

// leaseChange has the mutable fields of a lease's spec.
type leaseChange struct {
	TTL           *v1alpha1.Duration `json:"ttl,omitempty"`
	HoldOnFailure *v1alpha1.Duration `json:"holdOnFailure,omitempty"`
	RenewTime     *metav1.Time       `json:"renewTime,omitempty"`
	HolderFailed  bool               `json:"holderFailed,omitempty"`
	Release       bool               `json:"release,omitempty"`
}

// patch never changes a newer lease of the same name, because the UID is immutable.
func (s *session) patch(ctx context.Context, lease *v1alpha1.ClusterLease, change leaseChange) (*v1alpha1.ClusterLease, error) {
	spec, err := json.Marshal(change)
	if err != nil {
		return nil, err
	}
	body := fmt.Appendf(nil, `{"metadata":{"uid":%q},"spec":%s}`, lease.UID, spec)
	return s.guest.ClusterLeases(lease.Namespace).Patch(ctx, lease.Name, types.MergePatchType, body, metav1.PatchOptions{})
}

func (s *session) patchWithRetry(ctx context.Context, verb string, lease *v1alpha1.ClusterLease, change leaseChange) (patched *v1alpha1.ClusterLease, err error) {
	ctx, cancel := context.WithTimeout(ctx, outageLimit)
	defer cancel()
	err = s.retry(ctx, verb+" lease "+leaseKey(lease), func(ctx context.Context) (err error) {
		patched, err = s.patch(ctx, lease, change)
		return err
	})
	return patched, err
}

// until follows a lease until done accepts it. It returns the last state seen, also with an error.
func (s *session) until(ctx context.Context, lease *v1alpha1.ClusterLease, done func(*v1alpha1.ClusterLease) bool) (*v1alpha1.ClusterLease, error) {
	for version := lease.ResourceVersion; !done(lease); {
		var accepted bool
		if lease, accepted = s.watch(ctx, lease, version, done); accepted {
			break
		}
		if !sleep.For(ctx, relistPause) {
			return lease, ctx.Err()
		}
		var list *v1alpha1.ClusterLeaseList
		err := s.retry(ctx, "watch lease "+leaseKey(lease), func(ctx context.Context) (err error) {
			list, err = s.guest.ClusterLeases(lease.Namespace).List(ctx, selectLease(lease, ""))
			return err
		})
		if err != nil {
			return lease, err
		}
		if len(list.Items) == 0 || list.Items[0].UID != lease.UID {
			return lease, deletedError(lease)
		}
		lease, version = &list.Items[0], list.ResourceVersion
	}
	return lease, nil
}

// watch reports no errors: the list that follows it does.
func (s *session) watch(ctx context.Context, lease *v1alpha1.ClusterLease, version string, done func(*v1alpha1.ClusterLease) bool) (*v1alpha1.ClusterLease, bool) {
	ctx, cancel := context.WithTimeout(ctx, watchLifetime)
	defer cancel()
	w, err := s.guest.ClusterLeases(lease.Namespace).Watch(ctx, selectLease(lease, version))
	if err != nil {
		return lease, false
	}
	defer w.Stop()
	for event := range w.ResultChan() {
		changed, ok := event.Object.(*v1alpha1.ClusterLease)
		if !ok || event.Type != watch.Modified {
			break
		}
		if lease = changed; done(lease) {
			return lease, true
		}
	}
	return lease, false
}

func selectLease(lease *v1alpha1.ClusterLease, version string) metav1.ListOptions {
	return metav1.ListOptions{FieldSelector: fields.OneTermEqualSelector(metav1.ObjectNameField, lease.Name).String(), ResourceVersion: version}
}
