package instance

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"knative.dev/pkg/controller"
	"knative.dev/pkg/reconciler"

	"opdev.io/guestcluster/internal/base/denial"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/catalog"
	"opdev.io/guestcluster/pkg/reconciler/internal/provider"
)

// FinalizeKind implements the generated Finalizer: the finalizer goes when a
// live GET of every child says that it is gone. Only a deprovision Pipeline needs Tekton.
func (r *Reconciler) FinalizeKind(ctx context.Context, i *v1alpha1.ClusterInstance) reconciler.Event {
	original := i.DeepCopy()
	r.forget(i)
	begun, err := r.begun(ctx, i)
	supported := r.providers.Check(i.Spec.Type)
	switch {
	case err != nil || (!begun && !supported.OK):
		return err
	case !begun:
		return r.provider(i).Release(ctx, i)
	case !supported.OK:
		i.MarkDeleting("cannot delete: " + supported.Message)
		return cmp.Or(r.writeStatus(ctx, original, i), controller.NewRequeueAfter(repairEvery))
	}
	left, err := r.tearDown(ctx, i, func(provider.Child) bool { return false })
	if err == nil || len(left) > 0 {
		i.MarkDeleting(waitText(left))
	}
	if err == nil && r.letGo(ctx, i, left, deletingText(original)) {
		return nil
	}
	if err == nil {
		clearDenial(i)
	} else if denial.Is(err) {
		wait := r.classify(ctx, i, err)
		i.MarkNotAllowed(wait.Reason, wait.Message)
		i.MarkDeleting("cannot delete: " + wait.Message)
		err = nil
	}
	if writeErr := r.writeStatus(ctx, original, i); writeErr != nil || err != nil {
		return errors.Join(writeErr, err)
	}
	return controller.NewRequeueAfter(plan.DestroyPause(i.DeletionTimestamp.Time, r.clock.Now()))
}

// begun says whether anything can exist of the instance: its exposure is
// written before the first child. One that made nothing goes without any right
// in its namespace. One that is gone and only stands in the cache is skipped:
// to drop its finalizer would be an error and an Event.
func (r *Reconciler) begun(ctx context.Context, i *v1alpha1.ClusterInstance) (bool, error) {
	live, err := r.client.GuestclusterV1alpha1().ClusterInstances(i.Namespace).Get(ctx, i.Name, metav1.GetOptions{})
	if catalog.ObjectNotFound(err) || (err == nil && live.UID != i.UID) {
		return false, controller.NewSkipKey(i.Namespace + "/" + i.Name)
	}
	if err != nil {
		return false, fmt.Errorf("read instance: %w", err)
	}
	return live.IsAssigned(), nil
}

// letGo says whether the finalizer may go, and tells of runs that stay behind.
// Said is what condition Deleting said before this pass.
func (r *Reconciler) letGo(ctx context.Context, i *v1alpha1.ClusterInstance, left []plan.Remnant, said string) bool {
	text := deletingText(i)
	if !plan.LetGo(left, said == text, i.DeletionTimestamp.Time, r.clock.Now()) {
		return false
	}
	if len(left) > 0 {
		controller.GetEventRecorder(ctx).Event(i, corev1.EventTypeWarning, string(v1alpha1.ReasonDestroyWaiting),
			"removing the finalizer while still "+text+": all other resources are deleted and the run's permissions are revoked")
	}
	return true
}

func deletingText(i *v1alpha1.ClusterInstance) string {
	if c := meta.FindStatusCondition(i.Status.Conditions, v1alpha1.ConditionDeleting); c != nil {
		return c.Message
	}
	return ""
}

func waitText(left []plan.Remnant) string {
	var texts []string
	for _, remnant := range left {
		texts = append(texts, remnant.Text)
	}
	return "waiting for " + strings.Join(texts, ", ")
}

func (r *Reconciler) forget(i *v1alpha1.ClusterInstance) {
	r.prober.Forget(keyOf(i))
	r.streaks.forget(i.UID)
	for _, t := range []*times{r.repaired, r.revoked, r.stopped, r.looked} {
		t.forget(i.UID)
	}
}

// cleanUp destroys the children of a failed instance at once; an ended run
// stays readable for a while, what was gathered as long as the instance.
func (r *Reconciler) cleanUp(ctx context.Context, i *v1alpha1.ClusterInstance) (time.Duration, error) {
	if i.IsKept() {
		return r.keepGuest(ctx, i)
	}
	if meta.IsStatusConditionFalse(i.Status.Conditions, v1alpha1.ConditionDeleting) {
		return r.dropRun(ctx, i)
	}
	r.forget(i)
	left, err := r.tearDown(ctx, i, func(c provider.Child) bool {
		return c.Evidence || (c.Resource == runGVR && slices.Contains(recordedRuns(i), c.Name) && r.runDone(i, c.Name))
	})
	if err != nil {
		return 0, err
	}
	if len(left) > 0 {
		i.MarkDeleting(waitText(left))
		return plan.DestroyPause(i.Status.Failure.Time.Time, r.clock.Now()), nil
	}
	i.MarkDeleting("")
	_, after := plan.KeepRun(i, r.clock.Now())
	return max(after, time.Second), nil
}

// dropRun deletes the runs of all attempts when their time is over; until then it
// says how much is left. What the cache does not know is left to the finalizer.
func (r *Reconciler) dropRun(ctx context.Context, i *v1alpha1.ClusterInstance) (time.Duration, error) {
	var errs []error
	for _, name := range recordedRuns(i) {
		run, err := r.runs.PipelineRuns(i.Namespace).Get(name)
		if err != nil || run.DeletionTimestamp != nil {
			continue
		}
		if keep, left := plan.KeepRun(i, r.clock.Now()); keep {
			return left, nil
		}
		_, err = r.remove(ctx, i, provider.Child{Resource: runGVR, Kind: "PipelineRun", Name: run.Name})
		errs = append(errs, err)
	}
	return 0, errors.Join(errs...)
}

// destroy deletes all children but those to keep, in order, and names those that are not gone
// yet. One that cannot be deleted does not delay the next, but for what a guest
// that is still there needs.
func (r *Reconciler) destroy(ctx context.Context, i *v1alpha1.ClusterInstance, keep func(provider.Child) bool) (left []plan.Remnant, err error) {
	teardown := r.provider(i).Teardown(i)
	list, err := r.children(ctx, i, teardown)
	errs := []error{err}
	guest := false
	if what := teardown.Awaited; what != nil {
		left, guest = append(left, *what), true
	}
	for _, c := range list {
		if keep(c) || (guest && c.Last) {
			continue
		}
		what, err := r.remove(ctx, i, c)
		if what != nil {
			left = append(left, *what)
			guest = guest || c.Guest
		}
		errs = append(errs, err)
	}
	return left, errors.Join(append(errs, r.provider(i).Release(ctx, i))...)
}
