// Package wiring assembles the controllers, for cmd/controller and for the tests that run them in process.
package wiring

import (
	"context"
	"errors"
	"fmt"
	"slices"

	tekton "github.com/tektoncd/pipeline/pkg/client/clientset/versioned"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/utils/clock"
	"knative.dev/pkg/configmap"
	"knative.dev/pkg/controller"
	"knative.dev/pkg/injection"

	"opdev.io/guestcluster/internal/base/serverclock"
	"opdev.io/guestcluster/internal/base/serverstart"
	controllerconfig "opdev.io/guestcluster/internal/config"
	"opdev.io/guestcluster/internal/inputs/settings"
	"opdev.io/guestcluster/pkg/reconciler/access"
	"opdev.io/guestcluster/pkg/reconciler/binding"
	"opdev.io/guestcluster/pkg/reconciler/bundle"
	"opdev.io/guestcluster/pkg/reconciler/capi"
	"opdev.io/guestcluster/pkg/reconciler/catalog"
	"opdev.io/guestcluster/pkg/reconciler/clocks"
	"opdev.io/guestcluster/pkg/reconciler/customrun"
	"opdev.io/guestcluster/pkg/reconciler/holder"
	"opdev.io/guestcluster/pkg/reconciler/host"
	"opdev.io/guestcluster/pkg/reconciler/index"
	"opdev.io/guestcluster/pkg/reconciler/instance"
	"opdev.io/guestcluster/pkg/reconciler/lease"
	"opdev.io/guestcluster/pkg/reconciler/metrics"
	"opdev.io/guestcluster/pkg/reconciler/pool"
	"opdev.io/guestcluster/pkg/reconciler/sweep"
)

// Threads is the default number of concurrent reconciles per controller.
const Threads = 32

// Register changes knative's global defaults. Call it once, before the injected informers are created.
func Register(threads int) {
	controller.DefaultThreadsPerController = threads
	injection.Default.RegisterClient(index.ListPlainly)
	injection.Default.RegisterInformerFactory(catalog.TolerateMissingTekton)
}

// Settings configure the controllers.
type Settings struct {
	// Flags are the values of the controller's flags. A key of its ConfigMap replaces the flag.
	Flags     settings.Values
	Instances instance.Config
	// ServerClock replaces the clock that follows the API server's responses.
	ServerClock clock.Clock
}

type serverClockKey struct{}

// Connect wraps the transport of config and waits until the settings, Pipelines and Tasks are read.
// The controllers need the context that it returns.
func Connect(ctx context.Context, config *rest.Config, s Settings) (context.Context, error) {
	config.Wrap(new(serverstart.Guard).Wrap)
	if s.ServerClock == nil {
		server := &serverclock.Server{}
		config.Wrap(server.Wrap)
		s.ServerClock = server
	}
	open := &watches{open: map[string]int64{}}
	config.Wrap(open.wrap)
	ctx = context.WithValue(ctx, watchesKey{}, open)
	if err := index.LimitSizes(ctx, config); err != nil {
		return nil, fmt.Errorf("limit the size of cached objects: %w", err)
	}
	kube := kubernetes.NewForConfigOrDie(config)
	ctx = instance.WithConfig(ctx, s.Instances)
	store, err := controllerconfig.Watch(ctx, kube, s.Flags)
	if err != nil {
		return nil, fmt.Errorf("read ConfigMap %s: %w", settings.Name, err)
	}
	ctx = controllerconfig.With(ctx, store)
	pipelines := catalog.New(ctx, tekton.NewForConfigOrDie(config))
	if err := pipelines.Start(ctx.Done()); err != nil {
		return nil, fmt.Errorf("read Pipelines and Tasks: %w", err)
	}
	reviews := kube.AuthorizationV1().SelfSubjectAccessReviews()
	ctx = catalog.WithCatalog(ctx, pipelines)
	ctx = access.WithChecker(ctx, access.New(reviews, clock.RealClock{}))
	return context.WithValue(ctx, serverClockKey{}, s.ServerClock), nil
}

// ConfiguredThreads returns the argument of Register, from the context that Connect has returned.
func ConfiguredThreads(ctx context.Context) int { return controllerconfig.From(ctx).Threads() }

// PrepareInformers trims the shared informers and registers the gauges. Call it before anything starts them.
func PrepareInformers(ctx context.Context) error {
	open := ctx.Value(watchesKey{}).(*watches)
	return errors.Join(holder.TrimInformer(ctx), index.TrimInformers(ctx), metrics.Observe(ctx), open.observe(ctx))
}

// Controllers are all of them.
func Controllers() []injection.ControllerConstructor {
	return slices.Concat(Namespaced(), Bundles(), []injection.ControllerConstructor{sweep.NewController})
}

// Namespaced are the controllers that work in the namespaces of pools and leases.
func Namespaced() []injection.ControllerConstructor {
	return []injection.ControllerConstructor{
		pool.NewController, instance.NewController, timed(lease.NewController), timed(binding.NewController), customrun.NewController,
		timed(host.NewController), timed(host.NewInventoryController), timed(host.NewAllocationController),
		timed(capi.NewClusterController), timed(capi.NewMachineController), capi.NewTemplateController,
	}
}

// Bundles are the controllers that work in the namespace guestcluster-bundles.
func Bundles() []injection.ControllerConstructor {
	return []injection.ControllerConstructor{bundle.NewController, bundle.NewPersonsRunsController}
}

// timed gives a controller the API server's clock, because it compares with creation times.
// Conditions and certificates go by the node's clock.
func timed(next injection.ControllerConstructor) injection.ControllerConstructor {
	return func(ctx context.Context, cmw configmap.Watcher) *controller.Impl {
		return next(clocks.With(ctx, ctx.Value(serverClockKey{}).(clock.Clock)), cmw)
	}
}
