package sweep

import (
	"context"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/metadata"
	kubeclient "knative.dev/pkg/client/injection/kube/client"
	namespaceinformer "knative.dev/pkg/client/injection/kube/informers/core/v1/namespace"
	"knative.dev/pkg/configmap"
	"knative.dev/pkg/controller"
	"knative.dev/pkg/injection"
	"knative.dev/pkg/logging"
	"knative.dev/pkg/reconciler"

	"opdev.io/guestcluster/internal/config"
	client "opdev.io/guestcluster/pkg/client/injection/client"
	instanceinformer "opdev.io/guestcluster/pkg/client/injection/informers/guestcluster/v1alpha1/clusterinstance"
	"opdev.io/guestcluster/pkg/reconciler/clocks"
	"opdev.io/guestcluster/pkg/reconciler/event"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
	"opdev.io/guestcluster/pkg/reconciler/metrics"
)

const (
	// every is the pause between two passes.
	every = 10 * time.Minute
	// queueName is part of the election Lease's name: unique among our controllers.
	queueName = "guestcluster-sweep"
)

// key is the only one: a pass looks at everything.
var key = types.NamespacedName{Name: "all"}

// New makes a Sweeper from the injected clients and informers.
func New(ctx context.Context) *Sweeper {
	logger := logging.FromContext(ctx)
	kube := kubeclient.Get(ctx)
	return &Sweeper{
		Client: client.Get(ctx), Metadata: metadata.NewForConfigOrDie(injection.GetConfig(ctx)), Discovery: kube.Discovery(),
		Instances: instanceinformer.Get(ctx).Lister(), Namespaces: namespaceinformer.Get(ctx).Lister(),
		Events: event.NewRecorder(ctx, queueName), Metrics: metrics.New(ctx), Clock: clocks.From(ctx),
		Namespace: injection.GetNamespaceScope(ctx), Say: func(text string) { logger.Warn(text) },
		settings: config.From(ctx),
	}
}

// Reconciler makes a pass when the leader asks for it.
type Reconciler struct {
	reconciler.LeaderAwareFuncs

	sweeper *Sweeper
}

var (
	_ controller.Reconciler  = (*Reconciler)(nil)
	_ reconciler.LeaderAware = (*Reconciler)(nil)
)

// NewController makes the controller that sweeps.
func NewController(ctx context.Context, _ configmap.Watcher) *controller.Impl {
	ctx = event.WithLog(ctx, queueName)
	r := &Reconciler{sweeper: New(ctx)}
	r.DemoteFunc = func(reconciler.Bucket) { r.sweeper.publish(nil) }
	for _, k := range kinds {
		r.sweeper.Metrics.OrphansDeleted(ctx, k.name, 0)
	}
	kit.Must(ctx, metrics.ObserveOrphans(ctx, r.sweeper.Counts))
	impl := kit.Lead(ctx, queueName, r, &r.LeaderAwareFuncs, func() []types.NamespacedName { return []types.NamespacedName{key} })
	impl.EnqueueKey(key) // who needs no election is never promoted
	return impl
}

// Reconcile makes one pass. An error is told and waits for the next pass like
// everything else: a sweep is in no hurry.
func (r *Reconciler) Reconcile(ctx context.Context, _ string) error {
	if !r.IsLeaderFor(key) {
		return controller.NewSkipKey(key.String())
	}
	if err := r.sweeper.Sweep(ctx); err != nil {
		logging.FromContext(ctx).Warnw("The sweep was incomplete", "error", err)
	}
	if !r.IsLeaderFor(key) { // no more: another one tells the numbers
		r.sweeper.publish(nil)
	}
	return controller.NewRequeueAfter(every)
}
