package bundle

import (
	"context"
	"fmt"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	pipelineruninformer "github.com/tektoncd/pipeline/pkg/client/injection/informers/pipeline/v1/pipelinerun"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"knative.dev/pkg/configmap"
	"knative.dev/pkg/controller"
	"knative.dev/pkg/reconciler"

	"opdev.io/guestcluster/internal/decision"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	bundleinformer "opdev.io/guestcluster/pkg/client/injection/informers/guestcluster/v1alpha1/crcbundle"
	listers "opdev.io/guestcluster/pkg/client/listers/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/reconciler/catalog"
	"opdev.io/guestcluster/pkg/reconciler/event"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
	"opdev.io/guestcluster/pkg/runs"
)

// queueName is part of the election Lease's name: unique among our controllers.
const queueName = "guestcluster-bundle-runs"

// PersonsRuns makes the CRCBundle for prepare-bundle runs that a person
// started. The bundle's own reconciler then follows the run.
type PersonsRuns struct {
	reconciler.LeaderAwareFuncs
	reader
	bundles listers.CRCBundleLister
}

var (
	_ controller.Reconciler  = (*PersonsRuns)(nil)
	_ reconciler.LeaderAware = (*PersonsRuns)(nil)
)

// NewPersonsRunsController wires it to the runs in guestcluster-bundles.
func NewPersonsRunsController(ctx context.Context, _ configmap.Watcher) *controller.Impl {
	ctx = event.WithLog(ctx, "crcbundle-controller")
	informer := pipelineruninformer.Get(ctx).Informer()
	r := &PersonsRuns{
		reader:  reader{kit.NewClients(ctx)},
		bundles: bundleinformer.Get(ctx).Lister(),
	}
	impl := kit.Lead(ctx, queueName, r, &r.LeaderAwareFuncs, func() []types.NamespacedName { return kit.Keys(informer, ofAPerson) })
	kit.Watch(ctx, informer, func(run *pipelinev1.PipelineRun) {
		if ofAPerson(run) {
			impl.Enqueue(run)
		}
	})
	return impl
}

func ofAPerson(run *pipelinev1.PipelineRun) bool {
	return run.Namespace == guestcluster.BundleNamespace && runs.PreparesBundle(run) && !ownedByABundle(metav1.GetControllerOf(run))
}

// Reconcile makes the bundle of one run, if it has none.
func (r *PersonsRuns) Reconcile(ctx context.Context, key string) error {
	id, err := kit.LedKey(&r.LeaderAwareFuncs, key)
	if err != nil {
		return err
	}
	namespace, name := id.Namespace, id.Name
	run, err := r.clients.Tekton.TektonV1().PipelineRuns(namespace).Get(ctx, name, metav1.GetOptions{})
	if catalog.ObjectNotFound(err) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("read PipelineRun %s: %w", name, err)
	}
	spec, ok := runs.BundleSpec(run)
	if !ok || !ofAPerson(run) {
		return nil
	}
	return r.makeBundle(ctx, run, spec)
}

func (r *PersonsRuns) makeBundle(ctx context.Context, run *pipelinev1.PipelineRun, spec v1alpha1.CRCBundleSpec) error {
	bundle := &v1alpha1.CRCBundle{
		Name:   spec.Preset.BundleName(spec.Version, spec.Arch),
		Labels: map[string]string{guestcluster.ManagedByLabel: guestcluster.ManagedBy},
		Spec:   spec,
	}
	if _, err := r.bundles.Get(bundle.Name); !apierrors.IsNotFound(err) {
		return err // it exists: whether it follows the run is its own decision
	}
	volume, _, err := r.volume(ctx, bundle)
	if err != nil {
		return err
	}
	if !preparingRun(run).WantsBundle(volume) {
		return nil
	}
	_, err = r.clients.Client.GuestclusterV1alpha1().CRCBundles().Create(ctx, bundle, metav1.CreateOptions{})
	switch {
	case apierrors.IsAlreadyExists(err):
		return nil
	case apierrors.IsInvalid(err):
		// The API server quotes what it refuses, such as a URL with a password.
		return controller.NewPermanentError(fmt.Errorf("PipelineRun %s does not describe a valid CRCBundle: %s", run.Name, runs.Redact(err.Error())))
	case err != nil:
		return fmt.Errorf("create CRCBundle %s: %w", bundle.Name, err)
	}
	decision.Log(ctx, bundle, "BundleCreated", "created for PipelineRun "+run.Name)
	return nil
}
