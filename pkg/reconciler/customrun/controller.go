package customrun

import (
	"context"

	"github.com/tektoncd/pipeline/pkg/apis/pipeline/v1beta1"
	tektonclient "github.com/tektoncd/pipeline/pkg/client/injection/client"
	runinformer "github.com/tektoncd/pipeline/pkg/client/injection/informers/pipeline/v1beta1/customrun"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/cache"
	"knative.dev/pkg/configmap"
	"knative.dev/pkg/controller"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	client "opdev.io/guestcluster/pkg/client/injection/client"
	leaseinformer "opdev.io/guestcluster/pkg/client/injection/informers/guestcluster/v1alpha1/clusterlease"
	"opdev.io/guestcluster/pkg/reconciler/clocks"
	"opdev.io/guestcluster/pkg/reconciler/event"
	"opdev.io/guestcluster/pkg/reconciler/index"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
	"opdev.io/guestcluster/pkg/runs"
)

// queueName is part of the election Lease's name: unique among our controllers.
const queueName = "guestcluster-customrun"

// runsByLease finds the CustomRuns that wait for a lease.
const runsByLease = "guestcluster/custom-runs-by-lease"

// NewController wires the reconciler to CustomRuns of ours and to leases. It is
// none of Tekton's generated ones: those write status of every CustomRun on
// promotion, and over that of others on a conflict.
func NewController(ctx context.Context, _ configmap.Watcher) *controller.Impl {
	ctx = event.WithLog(ctx, queueName)
	informer, leases := runinformer.Get(ctx), leaseinformer.Get(ctx)
	r := &Reconciler{
		client: client.Get(ctx),
		tekton: tektonclient.Get(ctx),
		runs:   informer.Lister(),
		leases: leases.Lister(),
		clock:  clocks.From(ctx),
		events: event.NewRecorder(ctx, queueName),
	}
	shared := informer.Informer()
	impl := kit.Lead(ctx, queueName, r, &r.LeaderAwareFuncs, func() []types.NamespacedName { return kit.Keys(shared, runs.OurCustomRun) })
	r.enqueueAfter = impl.EnqueueKeyAfter

	kit.Must(ctx, shared.SetTransform(trim))
	kit.Must(ctx, shared.AddIndexers(cache.Indexers{runsByLease: leaseKey}))
	kit.Handle(ctx, shared, cache.FilteringResourceEventHandler{FilterFunc: index.FilterFinalState(ours), Handler: index.HandleAll(impl.Enqueue)})
	kit.Handle(ctx, leases.Informer(), index.HandleAll(enqueueRunsOf(shared.GetIndexer(), impl.EnqueueKey)))
	return impl
}

func ours(obj any) bool {
	run, ok := obj.(*v1beta1.CustomRun)
	return ok && runs.OurCustomRun(run)
}

func leaseKey(obj any) ([]string, error) {
	if !ours(obj) {
		return nil, nil
	}
	run := obj.(*v1beta1.CustomRun)
	order := runs.CustomRunRequest(run).Order
	var keys []string
	for _, name := range order.LeaseNames() {
		keys = append(keys, run.Namespace+"/"+name)
	}
	return keys, nil
}

// enqueueRunsOf wakes the CustomRuns of a lease.
func enqueueRunsOf(indexer cache.Indexer, enqueue func(types.NamespacedName)) func(any) {
	return func(obj any) {
		lease, ok := index.FinalState(obj).(*v1alpha1.ClusterLease)
		if !ok {
			return
		}
		found, err := indexer.ByIndex(runsByLease, lease.Namespace+"/"+lease.Name)
		if err != nil {
			return
		}
		for _, obj := range found {
			if run, ok := obj.(*v1beta1.CustomRun); ok {
				enqueue(types.NamespacedName{Namespace: run.Namespace, Name: run.Name})
			}
		}
	}
}

// trim makes the informer keep only what tells whose a CustomRun is, and of ours
// what is decided from.
func trim(obj any) (any, error) {
	run, ok := obj.(*v1beta1.CustomRun)
	if !ok {
		return obj, nil
	}
	run.ManagedFields, run.Annotations = nil, nil
	if runs.OurCustomRun(run) {
		return run, nil
	}
	return &v1beta1.CustomRun{
		TypeMeta: run.TypeMeta, Namespace: run.Namespace, Name: run.Name, UID: run.UID, ResourceVersion: run.ResourceVersion,
	}, nil
}
