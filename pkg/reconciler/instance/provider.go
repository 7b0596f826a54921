package instance

import (
	"context"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
	"opdev.io/guestcluster/pkg/reconciler/internal/provider"
	"opdev.io/guestcluster/pkg/reconciler/internal/provider/builtin"
)

// useProviders builds the providers from the reconciler's clients and the listers in base.
func (r *Reconciler) useProviders(base provider.Base) {
	base.Client, base.Kube, base.Tekton, base.Dynamic, base.Namespaces = r.client, r.kube, r.tekton, r.dynamic, r.namespaces
	base.Clock, base.Repairs, base.Marked = r.clock, kit.NewRepairs(r.clock), &kit.Recent{}
	base.Cached = func(gvr schema.GroupVersionResource, namespace, name string) *unstructured.Unstructured {
		return r.kinds.get(gvr, namespace, name) // r.kinds is set later
	}
	r.base, r.providers = &base, new(builtin.Providers(base))
}

// provider returns the instance's provider. advance and FinalizeKind check that there is one.
func (r *Reconciler) provider(i *v1alpha1.ClusterInstance) provider.Provider {
	return (*r.providers)[i.Spec.Type]
}

// tend syncs a provisioned cluster and sets the conditions that follow.
func (r *Reconciler) tend(ctx context.Context, i *v1alpha1.ClusterInstance) (plan.GuestPlan, error) {
	next, err := r.provider(i).Sync(ctx, i, monitor{r, i})
	if i.IsFailed() {
		return next, err
	}
	switch next.Step {
	case plan.GuestRuns:
	case plan.GuestGiveUp:
		r.markFailed(i, next.Reason, v1alpha1.FailureStatus{Message: next.Message})
	default:
		markUnreachable(i, next.Reason, next.Message)
	}
	return next, err
}

// monitor implements provider.Monitor.
type monitor struct {
	r *Reconciler
	i *v1alpha1.ClusterInstance
}

func (m monitor) ForgetProbes()               { m.r.prober.Forget(keyOf(m.i)) }
func (m monitor) PollInterval() time.Duration { return m.r.repairPause(m.i) }
func (m monitor) PollFailed()                 { m.r.looked.forget(m.i.UID) }

func (m monitor) PollDue(every time.Duration) bool {
	return m.r.looked.due(m.i.UID, m.r.clock.Now(), every)
}

func (m monitor) Kubeconfig(ctx context.Context) ([]byte, error) { return m.r.kubeconfig(ctx, m.i) }
