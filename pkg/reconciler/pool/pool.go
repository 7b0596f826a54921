package pool

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/kubernetes"
	corelisters "k8s.io/client-go/listers/core/v1"
	"k8s.io/client-go/tools/cache"
	"k8s.io/utils/clock"
	"knative.dev/pkg/controller"
	"knative.dev/pkg/reconciler"

	"opdev.io/guestcluster/internal/base/denial"
	"opdev.io/guestcluster/internal/hostclient"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/client/clientset/versioned"
	poolreconciler "opdev.io/guestcluster/pkg/client/injection/reconciler/guestcluster/v1alpha1/clusterpool"
	listers "opdev.io/guestcluster/pkg/client/listers/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/access"
	"opdev.io/guestcluster/pkg/reconciler/catalog"
	"opdev.io/guestcluster/pkg/reconciler/claim"
	"opdev.io/guestcluster/pkg/reconciler/event"
	"opdev.io/guestcluster/pkg/reconciler/index"
	"opdev.io/guestcluster/pkg/reconciler/internal/budget"
	"opdev.io/guestcluster/pkg/reconciler/internal/expose"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
	"opdev.io/guestcluster/pkg/reconciler/internal/provider"
	"opdev.io/guestcluster/pkg/reconciler/pool/resources"
)

// accessPause is how often a pool that waits for a RoleBinding is looked at:
// the controller does not watch RoleBindings.
const accessPause = 10 * time.Second

// Reconciler keeps the supply of pools.
type Reconciler struct {
	Client     versioned.Interface
	Kube       kubernetes.Interface
	Instances  cache.Indexer
	Leases     cache.Indexer
	Bundles    listers.CRCBundleLister
	Namespaces corelisters.NamespaceLister
	Access     *access.Checker
	Catalog    *catalog.Catalog
	Clock      clock.PassiveClock
	// EnqueueAfter looks at a pool again when time alone changes its plan.
	EnqueueAfter func(obj any, after time.Duration)

	pools    listers.ClusterPoolLister
	unseen   index.Unseen
	hosts    *hostclient.Client
	dynamic  dynamic.Interface
	exposure expose.Settings
	budget   *budget.Keeper
	register sync.Once
	registry provider.Registry

	begin sync.Once
	began time.Time

	refusedRecords kit.Recent
}

var (
	_ poolreconciler.Interface = (*Reconciler)(nil)
	_ poolreconciler.Finalizer = (*Reconciler)(nil)
)

// ReconcileKind makes the supply follow spec and demand.
func (r *Reconciler) ReconcileKind(ctx context.Context, cached *v1alpha1.ClusterPool) reconciler.Event {
	pool := cached.DeepCopy()
	allowed, err := r.allowed(ctx, pool)
	if err != nil {
		return err
	}
	// The platform comes before the inputs. Otherwise a new version could be recorded on the spares of the old one.
	r.setPlatform(pool, cached.Status.Version, allowed.OK)
	hashIsCurrent := pool.Status.InputsHash == ""
	var unusableSecret *kit.RefusedError
	if allowed.OK {
		hashIsCurrent, unusableSecret, err = r.readInputs(ctx, pool)
		if err != nil {
			return err
		}
	}
	hash, err := plan.TemplateHash(pool)
	if err != nil {
		return controller.NewPermanentError(err)
	}
	facts, err := r.observe(pool, hash, allowed)
	if err != nil {
		return err
	}
	prepareErr := r.prepare(ctx, pool, &facts.Allowed) // what else the pool must do does not wait for it
	facts.InputsUnusable = allowed.OK && !hashIsCurrent
	next := plan.Pool(facts, r.Clock.Now())
	err = r.tryReplacement(ctx, pool, facts, next.Delete, hash)
	if denial.Is(err) {
		facts.Allowed = refused(cached, err)
		next = plan.Pool(facts, r.Clock.Now())
		r.EnqueueAfter(pool, denial.RetryInterval)
	} else if err != nil {
		return fmt.Errorf("try to create an instance: %w", err)
	}
	if unusableSecret != nil && next.Allowed.Reason == v1alpha1.ReasonInvalidPullSecret {
		// The plan does not know which Secret is at fault.
		next.Allowed = v1alpha1.Verdict{Reason: unusableSecret.Reason, Message: unusableSecret.Message}
	}
	if next.LookAgain > 0 {
		r.EnqueueAfter(pool, next.LookAgain)
	}
	if after := unwatched(next.Allowed); after > 0 {
		r.EnqueueAfter(pool, after)
	}
	if len(next.Create) > 0 {
		r.EnqueueAfter(pool, plan.UnseenPause)
	}
	err = errors.Join(prepareErr, r.delete(ctx, pool, next.Delete), r.create(ctx, pool, next.Create, hash))
	if denial.Is(err) {
		next.Allowed, err = refused(cached, err), nil
		r.EnqueueAfter(pool, denial.RetryInterval)
	}
	err = errors.Join(err, r.writeStatus(ctx, cached, pool, next))
	if hashIsCurrent { // otherwise spares may only look current
		err = errors.Join(err, r.recordLabels(ctx, pool, hash, next.Delete))
	}
	return err
}

func refused(pool *v1alpha1.ClusterPool, err error) v1alpha1.Verdict {
	return v1alpha1.Verdict{Reason: v1alpha1.ReasonRequestRefused, Message: denial.Message(err, pool.Status.Conditions)}
}

// reportDenial shows a denial that ended a reconcile before its status write.
func (r *Reconciler) reportDenial(ctx context.Context, cached *v1alpha1.ClusterPool, denied error) error {
	pool := cached.DeepCopy()
	pool.MarkAllowed(refused(pool, denied))
	pool.MarkReady()
	_, err := r.write(ctx, cached, pool)
	return err
}

// unwatched is when to look again for what no watch tells.
func unwatched(allowed v1alpha1.Verdict) time.Duration {
	switch allowed.Reason {
	case v1alpha1.ReasonAccessMissing:
		return accessPause
	case v1alpha1.ReasonVirtualizationMissing, v1alpha1.ReasonHyperShiftMissing:
		return catalog.VirtualizationPause
	}
	return 0
}

// FinalizeKind deletes unclaimed instances and waits for the leased ones.
func (r *Reconciler) FinalizeKind(ctx context.Context, cached *v1alpha1.ClusterPool) reconciler.Event {
	pool := cached.DeepCopy()
	instances, err := r.instances(pool, "")
	if err != nil {
		return err
	}
	remove, waitsFor := plan.PoolDeletion(instances)
	if err := r.delete(ctx, pool, remove); err != nil {
		return err
	}
	if waitsFor == "" {
		return r.confirmEmpty(ctx, pool)
	}
	pool.Status = plan.PoolRemains(pool.Status, instances)
	pool.MarkDeleting(v1alpha1.ReasonWaitingForLeases, waitsFor)
	if _, err := r.write(ctx, cached, pool); err != nil {
		return err
	}
	return controller.NewRequeueAfter(deletionPause)
}

// confirmEmpty looks live before the finalizer goes: an instance that was just
// created may not be in the cache yet, and nobody would ever delete it.
func (r *Reconciler) confirmEmpty(ctx context.Context, pool *v1alpha1.ClusterPool) error {
	live, err := r.Client.GuestclusterV1alpha1().ClusterInstances(pool.Namespace).List(ctx, metav1.ListOptions{})
	if err != nil {
		return fmt.Errorf("list instances before deleting the pool: %w", err)
	}
	for _, i := range live.Items {
		if i.Spec.PoolRef != nil && i.Spec.PoolRef.UID == pool.UID {
			return controller.NewRequeueAfter(time.Second)
		}
	}
	return nil
}

// deletionPause backs up the instances' own events.
const deletionPause = 10 * time.Second

func (r *Reconciler) delete(ctx context.Context, pool *v1alpha1.ClusterPool, list []plan.Deletion) error {
	var errs []error
	for _, d := range list {
		err := claim.DeleteOpen(ctx, r.Client, pool.Namespace, d.Name, d.UID, d.ResourceVersion)
		if apierrors.IsConflict(err) {
			continue // it changed, perhaps it was claimed: its event brings us back
		}
		if err == nil {
			controller.GetEventRecorder(ctx).Eventf(pool, corev1.EventTypeNormal, "InstanceDeleted", "deleted instance %s: %s", d.Name, d.Why)
		}
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

func (r *Reconciler) create(ctx context.Context, pool *v1alpha1.ClusterPool, slots []int32, hash string) error {
	for _, slot := range slots {
		instance := resources.Instance(pool, slot, hash)
		plan.RecordLabels(pool, instance)
		_, err := r.Client.GuestclusterV1alpha1().ClusterInstances(pool.Namespace).Create(ctx, instance, metav1.CreateOptions{})
		if apierrors.IsAlreadyExists(err) {
			continue // the cache lags behind: the object's event brings us back
		}
		if err != nil {
			return fmt.Errorf("create instance %s: %w", instance.Name, err)
		}
		controller.GetEventRecorder(ctx).Eventf(pool, corev1.EventTypeNormal, "InstanceCreated", "created instance %s", instance.Name)
	}
	return nil
}

func (r *Reconciler) writeStatus(ctx context.Context, cached, pool *v1alpha1.ClusterPool, next plan.PoolPlan) error {
	next.Status.Version, next.Status.Architecture = pool.Status.Version, pool.Status.Architecture
	pool.Status = next.Status
	pool.Status.Conditions = cached.DeepCopy().Status.Conditions
	pool.MarkAllowed(next.Allowed)
	pool.MarkHealthy(next.Healthy)
	pool.MarkCapacity(next.Capacity)
	pool.MarkCurrent(next.Current)
	pool.MarkSchedules(next.Schedules)
	r.markRestricted(pool)
	pool.MarkReady()
	written, err := r.write(ctx, cached, pool)
	for _, condition := range []string{v1alpha1.ConditionProvisioningAllowed, v1alpha1.ConditionProvisioningHealthy, v1alpha1.ConditionCapacityAvailable,
		v1alpha1.ConditionSchedulesValid, v1alpha1.ConditionAPIRestricted} {
		if written && (len(cached.Status.Conditions) > 0 || misconfigured(pool, condition)) { // a new pool changes nothing
			event.Change(ctx, pool, condition, cached.Status.Conditions, pool.Status.Conditions)
		}
	}
	if f := next.Status.LastFailure; written && f != nil && !equality.Semantic.DeepEqual(f, cached.Status.LastFailure) {
		controller.GetEventRecorder(ctx).Eventf(pool, corev1.EventTypeWarning, "InstanceFailed", "instance %s failed: %s", f.Instance, plan.FailureText(f))
	}
	return err
}

// misconfigured reports whether a condition names a mistake that no wait resolves.
func misconfigured(pool *v1alpha1.ClusterPool, condition string) bool {
	c := meta.FindStatusCondition(pool.Status.Conditions, condition)
	return c != nil && (c.Reason == string(v1alpha1.ReasonInvalidSchedule) || c.Reason == string(v1alpha1.ReasonBudgetTooSmall))
}

// write writes the status once, guarded by the resourceVersion that was read.
func (r *Reconciler) write(ctx context.Context, before, after *v1alpha1.ClusterPool) (written bool, err error) {
	if equality.Semantic.DeepEqual(before.Status, after.Status) || r.unseen.Has(before) {
		return false, nil
	}
	live, err := r.Client.GuestclusterV1alpha1().ClusterPools(after.Namespace).UpdateStatus(ctx, after, metav1.UpdateOptions{})
	if apierrors.IsConflict(err) {
		return false, nil // the pool changed: its event brings us back
	}
	if err != nil {
		return false, fmt.Errorf("write status of pool %s/%s: %w", after.Namespace, after.Name, err)
	}
	r.unseen.Add(before, live.ResourceVersion)
	return true, nil
}
