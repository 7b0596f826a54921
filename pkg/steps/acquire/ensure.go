package acquire

import (
	"context"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"opdev.io/guestcluster/internal/base/poolselector"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/lessee"
	"opdev.io/guestcluster/pkg/steps/internal/management"
	"opdev.io/guestcluster/pkg/steps/step"
)

// abandonTimeout leaves the pod's grace period room for a slow API.
const abandonTimeout = 5 * time.Second

// ensure returns the holder's lease: found, or made. What an earlier attempt
// left Failed before it had a cluster is replaced, once, unless it failed for good.
func (a *Acquirer) ensure(ctx context.Context) (*v1alpha1.ClusterLease, error) {
	lease, err := a.find(ctx)
	switch {
	case err != nil:
		return nil, a.classify("read lease", err)
	case a.Holder.PoolSuffix != "" && a.writesDefaultFile():
		return nil, step.OfProblem(lessee.Invalid("the runs of this matrix would overwrite one file in workspace kubeconfig: " +
			"give each its own param kubeconfig-file, or remove the workspace from this task and mount the Secrets in the result kubeconfig-secret"))
	case lease == nil:
		return a.create(ctx)
	}
	if err := a.refuseConflict(lease); err != nil {
		return nil, err
	}
	switch {
	case lease.UID == a.followed || lease.DeletionTimestamp != nil:
	case a.failedForGood(lease) && lessee.NeverBound(lease):
		a.say("lease %s/%s failed in an earlier attempt, and a retry does not wait again", lease.Namespace, lease.Name)
	case lessee.NeverBound(lease):
		return nil, a.replace(ctx, lease)
	case a.followed == "":
		a.say("adopting lease %s/%s of this run", lease.Namespace, lease.Name)
	}
	return lease, nil
}

// refuseConflict puts the reason into the message, because a TaskRun cannot report a reason of ours.
func (a *Acquirer) refuseConflict(lease *v1alpha1.ClusterLease) error {
	problem := a.Conflict(lease)
	if problem != nil {
		problem.Text = string(problem.Reason) + ": " + problem.Text
	}
	return step.OfProblem(problem)
}

// find returns nil if the lease does not exist.
func (a *Acquirer) find(ctx context.Context) (*v1alpha1.ClusterLease, error) {
	return a.Find(func(name string) (*v1alpha1.ClusterLease, error) {
		lease, err := a.Leases.Get(ctx, name, metav1.GetOptions{})
		if apierrors.IsNotFound(err) {
			return nil, nil
		}
		return lease, err
	})
}

func (a *Acquirer) create(ctx context.Context) (*v1alpha1.ClusterLease, error) {
	if a.followed != "" {
		if a.renewed {
			return nil, step.OfProblem(a.Holder.Deleted())
		}
		// An older pod of this run may have removed it on its way out.
		a.renewed, a.followed = true, ""
	}
	lease, err := a.Leases.Create(ctx, a.Lease(), metav1.CreateOptions{})
	if apierrors.IsAlreadyExists(err) {
		return nil, step.ErrAgain
	}
	if err != nil {
		return nil, a.classify("create lease", err)
	}
	a.say("created lease %s/%s on %s", lease.Namespace, lease.Name, poolselector.Target(lease))
	return lease, nil
}

// replace deletes a lease that failed in an earlier attempt; the next round
// makes it anew.
func (a *Acquirer) replace(ctx context.Context, lease *v1alpha1.ClusterLease) error {
	a.say("replacing lease %s/%s, which failed earlier: %s", lease.Namespace, lease.Name, lease.Status.BoundMessage())
	err := a.delete(ctx, lease, nil)
	if err != nil && !apierrors.IsNotFound(err) && !apierrors.IsConflict(err) {
		return a.classify("delete lease", err)
	}
	return step.ErrAgain
}

// abandon removes a lease that still waits when the step has to stop. It is
// best effort: the controller ends it with the holder or at its timeout.
// In another cluster it also removes a bound one, which would otherwise last for its TTL.
func (a *Acquirer) abandon() {
	ctx, cancel := context.WithTimeout(context.Background(), abandonTimeout)
	defer cancel()
	err := step.Retry(ctx, a.Pause, a.Progress, func(ctx context.Context) error {
		lease, err := a.find(ctx)
		switch {
		case err != nil:
			return err
		case lease == nil || a.Conflict(lease) != nil:
			return nil
		case a.boundInVain(lease):
			a.say("deleting lease %s/%s, whose cluster this run cannot use", lease.Namespace, lease.Name)
			return a.delete(ctx, lease, nil)
		case !lessee.Pending(lease):
			return nil
		}
		a.say("deleting lease %s/%s, which is still pending", lease.Namespace, lease.Name)
		return a.delete(ctx, lease, &lease.ResourceVersion)
	})
	if err != nil {
		a.say("the lease was not deleted: %v; it ends with its run, its acquire-timeout or its ttl", err)
	}
}

// delete deletes exactly this lease; with a resource version, only if it is
// still as it was seen.
func (a *Acquirer) delete(ctx context.Context, lease *v1alpha1.ClusterLease, version *string) error {
	return a.Leases.Delete(ctx, lease.Name, metav1.DeleteOptions{
		Preconditions: &metav1.Preconditions{UID: ptr.To(lease.UID), ResourceVersion: version},
	})
}

func (a *Acquirer) classify(doing string, err error) error {
	return management.Classify(a.remote, a.Holder.Namespace, management.LesseeRole, doing, err)
}
