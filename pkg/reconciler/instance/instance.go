package instance

import (
	"cmp"
	"context"
	"time"

	tektonclient "github.com/tektoncd/pipeline/pkg/client/clientset/versioned"
	pipelinelisters "github.com/tektoncd/pipeline/pkg/client/listers/pipeline/v1"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/kubernetes"
	corelisters "k8s.io/client-go/listers/core/v1"
	"k8s.io/utils/clock"
	"knative.dev/pkg/reconciler"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/client/clientset/versioned"
	instancereconciler "opdev.io/guestcluster/pkg/client/injection/reconciler/guestcluster/v1alpha1/clusterinstance"
	listers "opdev.io/guestcluster/pkg/client/listers/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/reconciler/access"
	"opdev.io/guestcluster/pkg/reconciler/catalog"
	"opdev.io/guestcluster/pkg/reconciler/clocks"
	"opdev.io/guestcluster/pkg/reconciler/follow"
	"opdev.io/guestcluster/pkg/reconciler/internal/budget"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
	"opdev.io/guestcluster/pkg/reconciler/internal/provider"
	"opdev.io/guestcluster/pkg/reconciler/metrics"
	"opdev.io/guestcluster/pkg/reconciler/probe"
)

// Reconciler drives one instance. Effects follow status: what a pass decides is
// written first and acted upon when it is read back, so that a stale cache
// ends in a conflict and not in a second child.
type Reconciler struct {
	client  versioned.Interface
	kube    kubernetes.Interface
	tekton  tektonclient.Interface
	dynamic dynamic.Interface

	instances  listers.ClusterInstanceLister
	leases     listers.ClusterLeaseLister
	pools      listers.ClusterPoolLister
	namespaces corelisters.NamespaceLister
	runs       pipelinelisters.PipelineRunLister
	warnings   *follow.Warnings
	kinds      *kinds
	providers  *provider.Registry // a pointer keeps Reconciler comparable
	base       *provider.Base

	catalog  *catalog.Catalog
	access   *access.Checker
	budget   *budget.Keeper
	prober   probe.Prober
	clock    clock.Clock
	metrics  *metrics.Recorder
	repaired *times
	revoked  *times
	stopped  *times
	looked   *times
	streaks  *streaks
	turns    clocks.Turns
}

var (
	_ instancereconciler.Interface = (*Reconciler)(nil)
	_ instancereconciler.Finalizer = (*Reconciler)(nil)
)

// ReconcileKind implements the generated Interface.
func (r *Reconciler) ReconcileKind(ctx context.Context, i *v1alpha1.ClusterInstance) reconciler.Event {
	original := i.DeepCopy()
	after, err := r.advance(ctx, i)
	if err != nil {
		var retry time.Duration
		retry, err = r.explain(ctx, i, err)
		after = min(cmp.Or(retry, after), cmp.Or(after, retry))
	}
	if writeErr := r.writeStatus(ctx, original, i); writeErr != nil {
		return writeErr
	}
	return kit.Requeue(after, err)
}

// advance does the next thing; the duration says when to look again at the
// latest, zero that an event will tell.
func (r *Reconciler) advance(ctx context.Context, i *v1alpha1.ClusterInstance) (time.Duration, error) {
	unwanted, err := r.deleteUnwanted(ctx, i)
	supported := r.providers.Check(i.Spec.Type)
	switch {
	case err != nil || unwanted:
		return 0, err
	case !supported.OK:
		return 0, &kit.WaitError{Reason: supported.Reason, Message: supported.Message, Denied: true}
	case i.IsFailed():
		after, err := r.cleanUp(ctx, i)
		if err == nil {
			clearDenial(i)
		}
		return after, err
	case i.InSetup():
		return r.setUp(ctx, i)
	case i.IsProvisioned():
		return r.serve(ctx, i)
	case !i.IsAssigned() && i.Status.Run == nil:
		return 0, r.assign(ctx, i)
	default:
		return r.provision(ctx, i)
	}
}
