package kit

import (
	"context"
	"errors"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	pipelineruninformer "github.com/tektoncd/pipeline/pkg/client/injection/informers/pipeline/v1/pipelinerun"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/cache"
	namespaceinformer "knative.dev/pkg/client/injection/kube/informers/core/v1/namespace"
	"knative.dev/pkg/controller"
	"knative.dev/pkg/logging"
	"knative.dev/pkg/reconciler"

	"opdev.io/guestcluster/pkg/reconciler/index"
)

// Must ends the process if a controller cannot be set up.
func Must(ctx context.Context, errs ...error) {
	if err := errors.Join(errs...); err != nil {
		logging.FromContext(ctx).Fatalw("Cannot set up the controller", "error", err)
	}
}

// Handle adds an event handler.
func Handle(ctx context.Context, informer cache.SharedIndexInformer, handler cache.ResourceEventHandler) {
	_, err := informer.AddEventHandler(handler)
	Must(ctx, err)
}

// Watch is index.HandleAll for the objects of one type.
func Watch[T metav1.Object](ctx context.Context, informer cache.SharedIndexInformer, handle func(T)) {
	Handle(ctx, informer, index.HandleAll(typed(handle)))
}

// WatchUnless is Watch without the updates for which needless returns true.
func WatchUnless[T metav1.Object](
	ctx context.Context, informer cache.SharedIndexInformer, needless func(before, after T) bool, handle func(T),
) {
	Handle(ctx, informer, index.HandleUnless(needless, typed(handle)))
}

// WatchBoth is Watch, but passes both versions of an update: what depended on the old one must be reconciled too.
func WatchBoth[T metav1.Object](ctx context.Context, informer cache.SharedIndexInformer, handle func(T)) {
	one := typed(handle)
	Handle(ctx, informer, cache.ResourceEventHandlerFuncs{AddFunc: one, DeleteFunc: one, UpdateFunc: func(before, after any) { one(before); one(after) }})
}

// WatchOwn enqueues a controller's object at once, but leaves a change of its status alone to soon.
// While many dependents change, each write of the status would otherwise cause the next.
func WatchOwn[T interface {
	metav1.Object
	metav1.ObjectMetaAccessor
}](ctx context.Context, informer cache.SharedIndexInformer, impl *controller.Impl, soon func(types.NamespacedName)) {
	Handle(ctx, informer, index.HandleUnless(index.OnlyStatusChanged[T], impl.Enqueue))
	Watch(ctx, informer, func(object T) { soon(types.NamespacedName{Namespace: object.GetNamespace(), Name: object.GetName()}) })
}

func typed[T metav1.Object](handle func(T)) func(any) {
	return func(obj any) {
		if object, ok := index.FinalState(obj).(T); ok {
			handle(object)
		}
	}
}

// WatchRuns enqueues the owners of one kind when their PipelineRuns change.
func WatchRuns(ctx context.Context, impl *controller.Impl, owner schema.GroupKind) {
	owned := controller.FilterControllerGK(owner)
	Watch(ctx, pipelineruninformer.Get(ctx).Informer(), func(run *pipelinev1.PipelineRun) {
		if owned(run) {
			impl.EnqueueControllerOf(run)
		}
	})
}

// WatchNamespaces enqueues the objects of a namespace when that changes.
func WatchNamespaces(ctx context.Context, impl *controller.Impl, objects cache.SharedIndexInformer) {
	Watch(ctx, namespaceinformer.Get(ctx).Informer(), func(ns *corev1.Namespace) {
		impl.FilteredGlobalResync(reconciler.NamespaceFilterFunc(ns.Name), objects)
	})
}
