package host

import (
	"context"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/cache"
	"k8s.io/client-go/tools/record"
	"knative.dev/pkg/controller"
	"knative.dev/pkg/logging"
	"knative.dev/pkg/reconciler"

	"opdev.io/guestcluster/pkg/reconciler/event"
	"opdev.io/guestcluster/pkg/reconciler/index"
)

// reconcileFunc reconciles one key. A positive duration requeues it.
type reconcileFunc func(ctx context.Context, namespace, name string) (time.Duration, error)

// leaderReconciler calls a reconcileFunc for the keys that this process leads.
type leaderReconciler struct {
	reconciler.LeaderAwareFuncs
	reconcile reconcileFunc
	events    record.EventRecorder
}

// newImpl creates a controller whose keys are those of an informer. The name is that of its election Lease.
func newImpl(ctx context.Context, name string, objects cache.SharedIndexInformer, reconcile reconcileFunc) *controller.Impl {
	ctx = event.WithLog(ctx, name)
	r := &leaderReconciler{reconcile: reconcile, events: event.NewRecorder(ctx, name)}
	r.PromoteFunc = func(bucket reconciler.Bucket, enqueue func(reconciler.Bucket, types.NamespacedName)) error {
		for _, obj := range objects.GetStore().List() {
			enqueue(bucket, cache.MetaObjectToName(obj.(metav1.Object)).AsNamespacedName())
		}
		return nil
	}
	impl := controller.NewContext(ctx, r, controller.ControllerOptions{WorkQueueName: name, Logger: logging.FromContext(ctx)})
	index.Persist(impl)
	return impl
}

// Reconcile implements controller.Reconciler.
func (r *leaderReconciler) Reconcile(ctx context.Context, key string) error {
	id, err := cache.ParseObjectName(key)
	if err != nil {
		return controller.NewPermanentError(err)
	}
	if !r.IsLeaderFor(id.AsNamespacedName()) {
		return controller.NewSkipKey(key)
	}
	after, err := r.reconcile(controller.WithEventRecorder(ctx, r.events), id.Namespace, id.Name)
	if err == nil && after > 0 {
		return controller.NewRequeueAfter(after)
	}
	return err
}

// watch calls handle with the object of each event, and for an update with both
// versions: what depended on the old one must be reconciled too.
func watch[T metav1.Object](ctx context.Context, informer cache.SharedIndexInformer, handle func(T)) {
	typed := func(obj any) {
		if object, ok := index.FinalState(obj).(T); ok {
			handle(object)
		}
	}
	_, err := informer.AddEventHandler(cache.ResourceEventHandlerFuncs{
		AddFunc: typed, DeleteFunc: typed, UpdateFunc: func(before, after any) { typed(before); typed(after) },
	})
	if err != nil {
		logging.FromContext(ctx).Fatalw("Cannot watch", "error", err)
	}
}
