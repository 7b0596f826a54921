package catalog

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	"github.com/tektoncd/pipeline/pkg/apis/pipeline/v1beta1"
	"github.com/tektoncd/pipeline/pkg/client/clientset/versioned"
	informersv1 "github.com/tektoncd/pipeline/pkg/client/informers/externalversions/pipeline/v1"
	informersv1beta1 "github.com/tektoncd/pipeline/pkg/client/informers/externalversions/pipeline/v1beta1"
	"github.com/tektoncd/pipeline/pkg/client/injection/informers/factory"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/tools/cache"
	"knative.dev/pkg/injection"
	"knative.dev/pkg/logging"
)

// ErrTektonMissing is the error of every look-up while Tekton's API is not served.
var ErrTektonMissing = errors.New("the cluster does not serve the API tekton.dev: install Tekton Pipelines")

// TolerateMissingTekton lets controllers start with empty caches of PipelineRuns and
// CustomRuns. They confirm each cache miss by a live read. Register it with
// injection as an informer factory; the context must have the Catalog.
func TolerateMissingTekton(ctx context.Context) context.Context {
	register := func(kind runtime.Object, create func(versioned.Interface, string, time.Duration, cache.Indexers) cache.SharedIndexInformer) {
		factory.Get(ctx).InformerFor(kind, func(client versioned.Interface, resync time.Duration) cache.SharedIndexInformer {
			indexers := cache.Indexers{cache.NamespaceIndex: cache.MetaNamespaceIndexFunc}
			return FromContext(ctx).tolerate(create(client, injection.GetNamespaceScope(ctx), resync, indexers))
		})
	}
	register(&pipelinev1.PipelineRun{}, informersv1.NewPipelineRunInformer)
	register(&v1beta1.CustomRun{}, informersv1beta1.NewCustomRunInformer)
	return ctx
}

// optionalInformer counts as synced once its API has answered 404. It keeps
// retrying, and fills its cache when the API appears.
type optionalInformer struct {
	cache.SharedIndexInformer
	unserved atomic.Bool
}

func (o *optionalInformer) HasSynced() bool {
	return o.unserved.Load() || o.SharedIndexInformer.HasSynced()
}

// outage tracks whether Tekton's API is missing, and whom to notify of a change.
type outage struct {
	missing  atomic.Bool
	mu       sync.Mutex
	handlers []func()
}

func (o *outage) subscribe(changed func()) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.handlers = append(o.handlers, changed)
}

func (o *outage) notify() {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, changed := range o.handlers {
		changed()
	}
}

func (c *Catalog) tolerate(informer cache.SharedIndexInformer) cache.SharedIndexInformer {
	optional := &optionalInformer{SharedIndexInformer: informer}
	// An installation by clusterctl has no namespace for bundles, so a denial there can be permanent.
	ofBundles := slices.Contains(c.bundles.informers, informer)
	var denied atomic.Bool
	// This fails only for an informer that has started.
	_ = informer.SetWatchErrorHandlerWithContext(func(ctx context.Context, r *cache.Reflector, err error) {
		if ofBundles && apierrors.IsForbidden(err) && denied.Swap(true) {
			return
		}
		if !apierrors.IsNotFound(err) {
			cache.DefaultWatchErrorHandler(ctx, r, err)
			return
		}
		if c.tekton.missing.CompareAndSwap(false, true) {
			go c.awaitTekton(ctx)
		}
		optional.unserved.Store(true)
	})
	return optional
}

// awaitTekton ends an outage when the API is served and the Pipelines have been read.
func (c *Catalog) awaitTekton(ctx context.Context) {
	logger := logging.FromContext(ctx)
	c.tekton.notify()
	if WaitServed(ctx, c.client.Discovery(), func(text string) { logger.Warn(text) }) != nil {
		return
	}
	for _, informer := range c.provisioning.informers {
		if !cache.WaitForCacheSync(ctx.Done(), informer.HasSynced) {
			return
		}
	}
	logger.Info("Tekton Pipelines is installed")
	c.tekton.missing.Store(false)
	c.tekton.notify()
}
