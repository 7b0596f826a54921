package instance

import (
	"context"
	"errors"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"knative.dev/pkg/controller"

	"opdev.io/guestcluster/internal/base/topology"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
	"opdev.io/guestcluster/pkg/reconciler/internal/provider"
)

// maxKeptFailure leaves room in a condition's message for what is said about keeping the guest.
const maxKeptFailure = 900

// nothingToInspect are the failures of a guest that was deleted, that works, or whose bundle was deleted.
var nothingToInspect = []v1alpha1.Reason{
	v1alpha1.ReasonGuestLost, v1alpha1.ReasonCredentialsChanged, v1alpha1.ReasonBundleChanged,
}

// considerKeeping decides whether the guest of an instance that fails now is kept, and says so in the failure.
// Both are stored in one write, so the pool never sees a kept instance as an ordinary failed one. The pool ends
// the keeping by deleting the instance, also if two that failed at once were both marked.
func (r *Reconciler) considerKeeping(i *v1alpha1.ClusterInstance, failure *v1alpha1.FailureStatus) {
	hasGuest := i.Status.Run != nil && i.Status.Run.UID != "" && !i.IsFailed()
	ownFault := hasGuest && !failure.Disrupted && !slices.Contains(nothingToInspect, v1alpha1.Reason(failure.Reason))
	keepable := !topology.Of(i.Spec.Type).Unkeepable && provider.IsSpare(i)
	if !ownFault || !keepable {
		return
	}
	pool, err := r.pools.ClusterPools(i.Namespace).Get(i.Spec.PoolRef.Name)
	if err != nil {
		return
	}
	peers, _ := r.instances.ClusterInstances(i.Namespace).List(labels.Everything()) // listing a cache does not fail
	kept := slices.IndexFunc(peers, func(peer *v1alpha1.ClusterInstance) bool {
		return peer.IsKept() && peer.Spec.PoolRef.UID == pool.UID
	})
	failure.Message = v1alpha1.Truncate(failure.Message, maxKeptFailure)
	switch {
	case pool.Spec.Provisioning == nil || pool.Spec.Provisioning.KeepFailed == nil:
		failure.Message += "; to keep a failed guest, set provisioning.keepFailed"
	case kept >= 0:
		failure.Message += "; provisioning.keepFailed already keeps " + peers[kept].Name
	default:
		failure.Message += "; provisioning.keepFailed keeps this guest"
		meta.SetStatusCondition(&i.Status.Conditions, metav1.Condition{
			Type: v1alpha1.ConditionKept, Status: metav1.ConditionTrue, Reason: string(v1alpha1.ReasonKeepFailed),
			Message: "kubectl guestcluster describe shows how to reach the guest; delete the instance when you are done",
		})
		r.repaired.forget(i.UID)
	}
}

// keepGuest ends the runs of a kept instance and their permissions. It repairs the guest's isolation as during provisioning.
// It gives up a guest whose pending clone would block the deletion of a bundle.
func (r *Reconciler) keepGuest(ctx context.Context, i *v1alpha1.ClusterInstance) (time.Duration, error) {
	r.prober.Forget(keyOf(i))
	stopErr := r.stopRuns(ctx, i)
	var repairErr error
	if r.repaired.due(i.UID, r.clock.Now(), repairEvery) {
		if r.blocksBundle(ctx, i) {
			controller.GetEventRecorder(ctx).Event(i, corev1.EventTypeWarning, string(v1alpha1.ReasonBundleChanged),
				"The guest is no longer kept, because its bundle was deleted or replaced before its disk was cloned")
			meta.RemoveStatusCondition(&i.Status.Conditions, v1alpha1.ConditionKept)
			return time.Second, stopErr
		}
		repairErr = r.provider(i).EnsureNetwork(ctx, i)
	}
	if repairErr != nil {
		r.repaired.forget(i.UID)
	}
	return repairEvery, errors.Join(stopErr, repairErr)
}

// blocksBundle reports whether the bundle of an instance was deleted while the instance's clone is still pending.
func (r *Reconciler) blocksBundle(ctx context.Context, i *v1alpha1.ClusterInstance) bool {
	if i.ChosenBundle() == nil {
		return false
	}
	_, err := r.provider(i).Follow(ctx, i)
	refused, ok := errors.AsType[*kit.RefusedError](err)
	return ok && refused.Reason == v1alpha1.ReasonBundleChanged
}

// stopRuns has a timer of its own, because a reconcile that does not see the failure yet can restart that of repairs.
func (r *Reconciler) stopRuns(ctx context.Context, i *v1alpha1.ClusterInstance) error {
	if !r.stopped.due(i.UID, r.clock.Now(), repairEvery) {
		return nil
	}
	errs := []error{r.revoke(ctx, i)}
	for _, name := range recordedRuns(i) {
		if !r.runDone(i, name) {
			_, err := r.remove(ctx, i, provider.Child{Resource: runGVR, Kind: "PipelineRun", Name: name})
			errs = append(errs, err)
		}
	}
	err := errors.Join(errs...)
	if err != nil {
		r.stopped.forget(i.UID)
	}
	return err
}
