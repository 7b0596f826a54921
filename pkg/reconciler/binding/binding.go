package binding

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"
	corelisters "k8s.io/client-go/listers/core/v1"
	"k8s.io/client-go/tools/cache"
	"k8s.io/client-go/tools/record"
	"k8s.io/utils/clock"
	"k8s.io/utils/ptr"
	"knative.dev/pkg/controller"
	"knative.dev/pkg/reconciler"

	"opdev.io/guestcluster/internal/base/denial"
	"opdev.io/guestcluster/internal/base/foreign"
	"opdev.io/guestcluster/internal/base/leasegroup"
	"opdev.io/guestcluster/internal/base/leasereason"
	"opdev.io/guestcluster/internal/decision"
	"opdev.io/guestcluster/internal/hostclient"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/client/clientset/versioned"
	listers "opdev.io/guestcluster/pkg/client/listers/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/access"
	"opdev.io/guestcluster/pkg/reconciler/catalog"
	"opdev.io/guestcluster/pkg/reconciler/claim"
	"opdev.io/guestcluster/pkg/reconciler/holder"
	"opdev.io/guestcluster/pkg/reconciler/index"
	"opdev.io/guestcluster/pkg/reconciler/internal/budget"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
	"opdev.io/guestcluster/pkg/reconciler/internal/sizelimit"
)

const (
	// commits is how many leases one pass writes to at a time.
	commits = 16
	// accessPause is how often a lease that waits for a RoleBinding is looked at:
	// the controller does not watch RoleBindings.
	accessPause = 10 * time.Second
	// renewalDelay is the time for a renewal to reach the cache.
	renewalDelay = 200 * time.Millisecond
)

// Reconciler pairs the leases and instances of one pool, and finds a pool for the leases that have a selector.
type Reconciler struct {
	reconciler.LeaderAwareFuncs

	Client     versioned.Interface
	Pools      listers.ClusterPoolLister
	Leases     cache.Indexer
	Instances  cache.Indexer
	Namespaces corelisters.NamespaceLister
	Access     *access.Checker
	Holders    *holder.Checker
	Clock      clock.PassiveClock
	Events     record.EventRecorder
	// EnqueueAfter looks at a pool again when time alone changes the pass.
	EnqueueAfter func(pool types.NamespacedName, after time.Duration)

	kube   kubernetes.Interface
	budget *budget.Keeper
	hosts  *hostclient.Client
	// claimed are leases and instances of the last passes' pairs, told are leases
	// whose wait was written: the cache does not show it yet. A claimed lease's note is its pool.
	claimed, told index.Unseen
	// outdated has the first attempt for each version of a cached lease that a pass could not write to.
	outdated kit.Recent
	// plans has the last plan.QueuePlan of each namespace of pools that needs one.
	plans sync.Map
	// refuted has, by namespace, when live reads last found no circle. The cache lacks the tasks of a large run, and would suspect it at each event.
	refuted kit.Recent
	// paired has the UIDs of the leases that passes are serving now. pairing guards a pass's choice among the others.
	paired  sync.Map
	pairing sync.Mutex
}

var (
	_ controller.Reconciler  = (*Reconciler)(nil)
	_ reconciler.LeaderAware = (*Reconciler)(nil)
)

// Reconcile makes one pass over the pool namespace/name, or for a placementKey over the queue of a namespace.
func (r *Reconciler) Reconcile(ctx context.Context, key string) error {
	id, err := kit.LedKey(&r.LeaderAwareFuncs, key)
	if err != nil {
		return err
	}
	namespace, name := id.Namespace, id.Name
	if name == "" {
		return r.place(ctx, namespace)
	}
	pool, err := r.Pools.ClusterPools(namespace).Get(name)
	if apierrors.IsNotFound(err) || (err == nil && pool.DeletionTimestamp != nil) {
		switch comes, err := r.comes(ctx, id); {
		case errors.Is(err, foreign.ErrOwned):
			return r.tellAll(ctx, key, v1alpha1.ReasonPoolNotFound, fmt.Sprintf("ClusterPool %s/%s %v", namespace, name, foreign.ErrOwned))
		case comes || err != nil:
			return err // its event brings us back
		}
	}
	if apierrors.IsNotFound(err) {
		return r.tellAll(ctx, key, v1alpha1.ReasonPoolNotFound, fmt.Sprintf("no ClusterPool %s in namespace %s: check the pool's name and namespace, or create it", name, namespace))
	}
	if err != nil {
		return fmt.Errorf("get pool: %w", err)
	}
	if pool.DeletionTimestamp != nil {
		return r.tellAll(ctx, key, v1alpha1.ReasonPoolNotFound, fmt.Sprintf("ClusterPool %s/%s is being deleted: use another pool", namespace, name))
	}
	return r.pass(ctx, pool)
}

// comes says whether a pool exists that the cache does not show yet. A run that
// is told that there is none gives up.
func (r *Reconciler) comes(ctx context.Context, id types.NamespacedName) (bool, error) {
	live, err := r.Client.GuestclusterV1alpha1().ClusterPools(id.Namespace).Get(ctx, id.Name, metav1.GetOptions{})
	if catalog.ObjectNotFound(err) && !errors.Is(err, foreign.ErrOwned) {
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("get pool: %w", err)
	}
	return live.DeletionTimestamp == nil, nil
}

func (r *Reconciler) pass(ctx context.Context, pool *v1alpha1.ClusterPool) error {
	waiting, waitErr := r.waiting(ctx, pool)
	if _, active := r.lastPlan(pool.Namespace); len(waiting) == 0 && !active {
		return waitErr
	}
	hash, err := plan.TemplateHash(pool)
	if err != nil {
		return controller.NewPermanentError(err)
	}
	available, err := r.available(pool, hash, plan.Available)
	if err != nil {
		return err
	}
	decided, planErr := r.planFor(ctx, pool, waiting, len(available))
	var visitors []plan.WaitingLease
	var visitorsErr error
	if len(available) > 0 {
		visitors, visitorsErr = r.visitors(ctx, pool, decided)
	}
	waiting = append(waiting, visitors...)
	for n, w := range waiting {
		waiting[n] = decided.Rank(w.InRun(index.LeasesOfRun(r.Leases, w.Lease)))
	}
	within, over, err := r.withinLimit(pool, waiting)
	if err != nil {
		return err
	}
	queue, serveErr := r.serve(ctx, within, available, hash)
	if len(visitors) > 0 {
		if queue, over, err = r.withoutVisitors(pool, queue, over); err != nil {
			return err
		}
	}
	queue, withheldErr := r.serveWithheld(ctx, pool, queue, hash)
	errs := []error{waitErr, planErr, visitorsErr, serveErr, withheldErr, r.tellQueue(ctx, pool, queue, decided)}
	for _, w := range over {
		errs = append(errs, r.tell(ctx, w.Lease, plan.WaitForNamespace(pool, w)))
	}
	return errors.Join(errs...)
}

// serve gives instances to leases until one or the other is used up, and returns
// who goes on waiting, in order.
func (r *Reconciler) serve(ctx context.Context, waiting []plan.WaitingLease, available []*v1alpha1.ClusterInstance, hash string) ([]plan.WaitingLease, error) {
	var errs []error
	var unread []plan.WaitingLease
	for len(available) > 0 {
		pairing, done := r.pair(waiting, available, hash)
		if valid := r.withoutInvalid(ctx, available, pairing.Pairs); len(valid) < len(available) {
			done()
			available = valid
			continue
		}
		waiting = pairing.Waiting
		free, err := r.commit(ctx, pairing.Pairs)
		done()
		available, errs = free, append(errs, err)
		if err != nil && !errors.Is(err, errReservationRefused) { // Tekton may not answer: do not ask it for each lease in turn
			waiting = slices.DeleteFunc(waiting, func(w plan.WaitingLease) bool {
				ofRun := w.Lease.Spec.HolderRef != nil
				if ofRun {
					unread = append(unread, w)
				}
				return ofRun
			})
		}
	}
	return plan.PairLeases(append(waiting, unread...), nil, hash).Waiting, errors.Join(errs...)
}

// withinLimit counts from the cache: the limit shares a pool out and guards no
// invariant, so one lease too many for a moment does no harm.
func (r *Reconciler) withinLimit(pool *v1alpha1.ClusterPool, waiting []plan.WaitingLease) (within, over []plan.WaitingLease, err error) {
	if pool.Spec.Lease == nil || pool.Spec.Lease.MaxPerNamespace == 0 {
		return waiting, nil, nil
	}
	leased, err := r.queue().Leased(pool)
	if err != nil {
		return nil, nil, err
	}
	within, over = plan.WithinNamespaceLimit(pool.Spec.Lease.MaxPerNamespace, leased, waiting)
	return within, over, nil
}

// mayServe reports whether the pass of a pool may give a lease an instance.
func mayServe(l *v1alpha1.ClusterLease) bool { return mayTell(l) && !leasegroup.AwaitsAdmission(l) }

// mayTell reports whether a lease waits, and the binding controller may write to it.
// It belongs to the lease controller until that has added its finalizer.
func mayTell(l *v1alpha1.ClusterLease) bool {
	accepted := slices.Contains(l.Finalizers, guestcluster.LeaseFinalizer)
	if !accepted || !plan.Waits(l) {
		return false
	}
	return plan.LeaseTooLarge(l, sizelimit.OriginalSize(l)) == ""
}

// waiting are the leases that may be served; the others are told why not.
func (r *Reconciler) waiting(ctx context.Context, pool *v1alpha1.ClusterPool) ([]plan.WaitingLease, error) {
	leases, err := index.LeasesOfPool(r.Leases, pool.Namespace+"/"+pool.Name)
	if err != nil {
		return nil, err
	}
	var waiting []plan.WaitingLease
	var errs []error // one lease's trouble does not keep the others waiting
	for _, l := range leases {
		if !mayServe(l) || r.claimed.Has(l) || plan.WaitedTooLong(l, pool.Spec.Lease, r.Clock.Now()) {
			continue
		}
		verdict, err := r.mayUse(ctx, pool, l)
		switch {
		case err != nil:
			errs = append(errs, err)
		case l.Spec.PoolSelector != nil && !(verdict.OK && plan.Selects(l, plan.PoolLabels(pool))):
			r.placeSoon(pool.Namespace)
		case !verdict.OK:
			errs = append(errs, r.tell(ctx, l, plan.Wait{Reason: verdict.Reason, Message: verdict.Message}))
		default:
			waiting = append(waiting, plan.WaitingLease{Lease: l, Priority: plan.EffectivePriority(l, pool)})
		}
	}
	return waiting, errors.Join(errs...)
}

func (r *Reconciler) mayUse(ctx context.Context, pool *v1alpha1.ClusterPool, l *v1alpha1.ClusterLease) (v1alpha1.Verdict, error) {
	if l.Namespace != pool.Namespace {
		namespace, err := r.Namespaces.Get(l.Namespace)
		if err != nil {
			return v1alpha1.Verdict{}, fmt.Errorf("get namespace of lease: %w", err)
		}
		if verdict := plan.NamespaceAllowed(pool, l.Namespace, namespace.Labels); !verdict.OK {
			return verdict, nil
		}
	}
	command, ok, err := r.Access.Leases(ctx, l.Namespace)
	if err != nil || ok {
		return v1alpha1.Verdict{OK: ok}, err
	}
	r.EnqueueAfter(types.NamespacedName{Namespace: pool.Namespace, Name: pool.Name}, accessPause)
	return v1alpha1.Verdict{Reason: v1alpha1.ReasonAccessMissing, Message: plan.AccessMissing(l.Namespace, command)}, nil
}

// available instances are Ready, unclaimed and named by no lease.
func (r *Reconciler) available(pool *v1alpha1.ClusterPool, hash string, fits func(*v1alpha1.ClusterPool, *v1alpha1.ClusterInstance, string) bool) ([]*v1alpha1.ClusterInstance, error) {
	instances, err := index.InstancesOfPool(r.Instances, pool.Namespace+"/"+pool.Name)
	if err != nil {
		return nil, err
	}
	return r.queue().Unreserved(instances, func(i *v1alpha1.ClusterInstance) bool { return fits(pool, i, hash) })
}

// commit returns the instances that stay free since their lease cannot take them:
// the next in the queue must not wait for that.
func (r *Reconciler) commit(ctx context.Context, pairs []plan.Pair) (free []*v1alpha1.ClusterInstance, err error) {
	group := errgroup.Group{}
	group.SetLimit(commits)
	refused := make([]error, len(pairs))
	for n, pair := range pairs {
		if r.told.Has(pair.Lease) {
			r.retryVisitor(pair)
			continue // a write would conflict; the event brings both back, in the same order
		}
		group.Go(func() error {
			if refused[n] = r.mayTake(ctx, pair.Lease); refused[n] != nil {
				return nil
			}
			err := r.commitPair(ctx, pair)
			if errors.Is(err, errReservationRefused) {
				refused[n], err = err, nil
			}
			return err
		})
	}
	errs := []error{group.Wait()}
	for n, pair := range pairs {
		if refused[n] == nil {
			continue
		}
		free = append(free, pair.Instance)
		if !errors.Is(refused[n], errHolderEnded) {
			errs = append(errs, refused[n])
		}
	}
	return free, errors.Join(errs...)
}

// errReservationRefused: the API server has certainly not stored the reservation, so the instance is still free.
var errReservationRefused = errors.New("the reservation was refused")

// errHolderEnded: the lease reconciler ends the lease when the cache shows it.
var errHolderEnded = errors.New("the holder has ended")

func (r *Reconciler) mayTake(ctx context.Context, l *v1alpha1.ClusterLease) error {
	state, err := r.Holders.Live(ctx, l)
	if err == nil && state.Ended() {
		return errHolderEnded
	}
	return err
}

// commitPair writes the announcement, then the claim. The lease reconciler
// repeats the second write if this process dies between the two.
func (r *Reconciler) commitPair(ctx context.Context, pair plan.Pair) error {
	lease := pair.Lease.DeepCopy()
	if lease.Spec.PoolSelector != nil {
		lease.MarkPool(pair.Instance.Spec.PoolRef.Name)
		r.markLimits(lease)
	}
	lease.Status.EffectivePriority = &pair.Priority
	lease.MarkClaiming(pair.Instance.Reference(), metav1.NewTime(r.Clock.Now()))
	if err := claim.WriteStatus(ctx, r.Client, pair.Lease, lease); err != nil {
		if dropConflict(err) == nil {
			r.retryVisitor(pair)
		}
		if denial.Is(err) {
			return fmt.Errorf("%w: %w", errReservationRefused, err)
		}
		return r.dropLeaseConflict(lease, err)
	}
	r.claimed.AddNote(pair.Lease, lease.ResourceVersion, lease.PoolName())
	decision.Log(ctx, lease, "InstanceReserved", "set status.instanceRef to instance "+pair.Instance.Name)
	if err := claim.Write(ctx, r.Client, lease, pair.Instance); err != nil {
		if errors.Is(err, claim.ErrTaken) {
			return nil
		}
		return dropConflict(err)
	}
	r.claimed.Add(pair.Instance, "")
	return nil
}

func (r *Reconciler) tellQueue(ctx context.Context, pool *v1alpha1.ClusterPool, queue []plan.WaitingLease, decided plan.QueuePlan) error {
	instances, err := index.InstancesOfPool(r.Instances, pool.Namespace+"/"+pool.Name)
	if err != nil {
		return err
	}
	progress := plan.Progress(instances)
	group := errgroup.Group{} // who becomes Ready meanwhile waits for this pass
	group.SetLimit(commits)
	for i, w := range queue {
		wait := decided.WaitFor(pool, w.Lease, i+1, len(queue))
		if i > 0 && queue[i-1].Lease.Namespace == w.Lease.Namespace {
			wait.Message += "; lease " + queue[i-1].Lease.Name + " is next ahead in this pool"
		}
		if progress != "" && wait.Reason == v1alpha1.ReasonWaitingForCapacity {
			wait.Message += "; " + progress
		}
		if r.isDue(w.Lease, w.Lease.PoolName(), wait) {
			group.Go(func() error { return r.tell(ctx, w.Lease, wait) })
		}
	}
	return group.Wait()
}

func (r *Reconciler) tellAll(ctx context.Context, key string, reason v1alpha1.Reason, message string) error {
	leases, err := index.LeasesOfPool(r.Leases, key)
	if err != nil {
		return err
	}
	var errs []error
	for _, l := range leases {
		if mayServe(l) && l.Spec.PoolSelector == nil { // place finds another pool for the others
			errs = append(errs, r.tell(ctx, l, plan.Wait{Reason: reason, Message: message}))
		}
	}
	return errors.Join(errs...)
}

// tell writes why a lease waits, as often as plan.TellWait allows.
func (r *Reconciler) tell(ctx context.Context, cached *v1alpha1.ClusterLease, wait plan.Wait) error {
	return r.tellIn(ctx, cached, cached.PoolName(), wait)
}

// tellIn also moves a lease with a selector to a pool, or to none.
func (r *Reconciler) tellIn(ctx context.Context, cached *v1alpha1.ClusterLease, poolName string, wait plan.Wait) error {
	if !r.isDue(cached, poolName, wait) {
		return nil
	}
	lease := cached.DeepCopy()
	lease.MarkPool(poolName)
	r.markLimits(lease)
	lease.MarkWaiting(wait.Reason, wait.Message, wait.Position, metav1.NewTime(r.Clock.Now()))
	if err := claim.WriteStatus(ctx, r.Client, cached, lease); err != nil {
		return r.dropLeaseConflict(lease, err)
	}
	r.told.Add(cached, lease.ResourceVersion)
	if cached.Status.BoundReason() != wait.Reason {
		r.Events.Event(lease, eventType(wait.Reason), string(wait.Reason), wait.Message)
	}
	return nil
}

// isDue reports whether a lease's status must be written now. If it is due later, the pool is enqueued for then.
// Each pass calls it for every waiting lease, so it avoids a deep copy and reflection.
func (r *Reconciler) isDue(cached *v1alpha1.ClusterLease, poolName string, wait plan.Wait) bool {
	if r.told.Has(cached) {
		return false
	}
	due, later := plan.TellWait(cached, wait, r.Clock.Now())
	if later > 0 {
		r.EnqueueAfter(types.NamespacedName{Namespace: cached.PoolNamespace(), Name: poolName}, later)
	}
	marked := *cached // The next two calls only replace pointers.
	marked.MarkPool(poolName)
	r.markLimits(&marked)
	was, is := &cached.Status, &marked.Status
	samePlace := ptr.Equal(was.PoolRef, is.PoolRef) && ptr.Equal(was.EffectivePriority, is.EffectivePriority)
	sameLimits := ptr.Equal(was.EffectiveTTL, is.EffectiveTTL) &&
		ptr.Equal(was.EffectiveAcquireTimeout, is.EffectiveAcquireTimeout)
	return due || !samePlace || !sameLimits
}

func (r *Reconciler) markLimits(l *v1alpha1.ClusterLease) {
	if pool, err := r.Pools.ClusterPools(l.PoolNamespace()).Get(l.PoolName()); err == nil {
		l.MarkLimits(plan.EffectiveTTL(l, pool.Spec.Lease), plan.PendingLimit(l, pool.Spec.Lease), plan.EffectivePriority(l, pool))
	} else if l.Spec.PoolSelector != nil {
		l.Status.EffectiveTTL, l.Status.EffectiveAcquireTimeout, l.Status.EffectivePriority = nil, nil, nil
	}
}

// eventType warns of what a person must act on; waiting for capacity is normal.
func eventType(reason v1alpha1.Reason) string {
	if leasereason.Normal.Includes(reason) {
		return corev1.EventTypeNormal
	}
	return corev1.EventTypeWarning
}

// dropLeaseConflict requeues the pool if the other write may have been a renewal, which enqueues nothing.
func (r *Reconciler) dropLeaseConflict(l *v1alpha1.ClusterLease, err error) error {
	if apierrors.IsConflict(err) && l.Spec.HeartbeatTimeout != nil {
		delay := r.retryDelay(l)
		r.EnqueueAfter(types.NamespacedName{Namespace: l.PoolNamespace(), Name: l.PoolName()}, delay)
		if l.Spec.PoolSelector != nil || leasegroup.IsMember(l) {
			r.EnqueueAfter(placementKey(l.PoolNamespace()), delay)
		}
	}
	return dropConflict(err)
}

// dropConflict: a conflict means that the cache lags behind a write whose event
// brings the pool back; trying at once would only spin.
func dropConflict(err error) error {
	if apierrors.IsConflict(err) || catalog.ObjectNotFound(err) {
		return nil
	}
	return err
}
