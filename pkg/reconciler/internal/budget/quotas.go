package budget

import (
	"context"
	"sync/atomic"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/tools/cache"
	"knative.dev/pkg/client/injection/kube/informers/factory"
	"knative.dev/pkg/controller"
	"knative.dev/pkg/injection"
	"knative.dev/pkg/logging"

	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
)

func init() { injection.Default.RegisterInformer(withQuotas) }

type quotasKey struct{}

// quotaInformer counts as synced once it is forbidden, so that a controller whose role is
// older than budgets starts. It keeps retrying, and fills its cache when it is allowed to.
type quotaInformer struct {
	cache.SharedIndexInformer
	forbidden atomic.Bool
}

func (q *quotaInformer) HasSynced() bool {
	return q.forbidden.Load() || q.SharedIndexInformer.HasSynced()
}

func withQuotas(ctx context.Context) (context.Context, controller.Informer) {
	q := &quotaInformer{SharedIndexInformer: factory.Get(ctx).Core().V1().ResourceQuotas().Informer()}
	log := logging.FromContext(ctx)
	kit.Must(ctx, q.SetTransform(trim), q.SetWatchErrorHandlerWithContext(func(ctx context.Context, r *cache.Reflector, err error) {
		if !apierrors.IsForbidden(err) {
			cache.DefaultWatchErrorHandler(ctx, r, err)
		} else if !q.forbidden.Swap(true) {
			log.Warnw("Budgets are not enforced: apply this release's ClusterRole guestcluster-controller", "error", err)
		}
	}))
	return context.WithValue(ctx, quotasKey{}, q), q
}

// trim keeps only the budget, since the quotas of all namespaces are cached.
func trim(obj any) (any, error) {
	q, ok := obj.(*corev1.ResourceQuota)
	if !ok {
		return obj, nil
	}
	hard := corev1.ResourceList{}
	for _, key := range plan.BudgetKeys() {
		if limit, set := q.Spec.Hard[key]; set {
			hard[key] = limit
		}
	}
	return &corev1.ResourceQuota{
		Namespace: q.Namespace, Name: q.Name, UID: q.UID, ResourceVersion: q.ResourceVersion,
		Spec: corev1.ResourceQuotaSpec{Hard: hard},
	}, nil
}

func quotasFrom(ctx context.Context) cache.SharedIndexInformer {
	return ctx.Value(quotasKey{}).(*quotaInformer)
}
