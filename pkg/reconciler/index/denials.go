package index

import (
	"context"
	"errors"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/cache"
	"k8s.io/client-go/tools/record"
	"knative.dev/pkg/controller"
	"knative.dev/pkg/reconciler"

	"opdev.io/guestcluster/internal/base/denial"
)

// ReportDenials calls report when a reconcile ends in a denial, and requeues the key. It also
// sees the finalizer patches of generated reconcilers. Call it before Persist.
func ReportDenials[T metav1.Object](events record.EventRecorder, impl *controller.Impl, objects cache.Store, report func(ctx context.Context, cached T, denied error) error) {
	impl.Reconciler = reporting[T]{impl.Reconciler, impl.Reconciler.(reconciler.LeaderAware), objects, events, report}
}

type reporting[T metav1.Object] struct {
	controller.Reconciler
	reconciler.LeaderAware
	objects cache.Store
	events  record.EventRecorder
	report  func(context.Context, T, error) error
}

func (r reporting[T]) Reconcile(ctx context.Context, key string) error {
	err := r.Reconciler.Reconcile(ctx, key)
	if !denial.Is(err) {
		return err
	}
	object, _, _ := r.objects.GetByKey(key) // reading a cache does not fail
	cached, ok := object.(T)
	if !ok {
		return err
	}
	if writeErr := r.report(controller.WithEventRecorder(ctx, r.events), cached, err); writeErr != nil {
		return errors.Join(err, writeErr)
	}
	return controller.NewRequeueAfter(denial.RetryInterval)
}
