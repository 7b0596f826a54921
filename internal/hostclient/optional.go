package hostclient

import (
	"context"
	"fmt"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/tools/cache"
	"knative.dev/pkg/controller"
	"knative.dev/pkg/injection"
	"knative.dev/pkg/injection/clients/dynamicclient"

	"opdev.io/guestcluster/internal/base/objectname"
)

// Optional reads a kind whose CRD may be installed or removed at any time. It is a
// controller.Informer that never delays the start. Cached objects must not be changed.
type Optional[T any] struct {
	Informer cache.SharedIndexInformer
	client   dynamic.NamespaceableResourceInterface
	// wanted delays the watch until it returns true.
	wanted func() bool
}

// servedInterval is how often a wanted kind is listed while it is not served.
const servedInterval = 5 * time.Second

func newOptional[T any](ctx context.Context, resource schema.GroupVersionResource, wanted func() bool) *Optional[T] {
	o := &Optional[T]{client: dynamicclient.Get(ctx).Resource(resource), wanted: wanted}
	scoped := o.client.Namespace(injection.GetNamespaceScope(ctx))
	// Waiting here avoids the reflector's error log, and its backoff of up to a minute.
	list := func(ctx context.Context, options metav1.ListOptions) (list runtime.Object, err error) {
		err = wait.PollUntilContextCancel(ctx, servedInterval, true, func(ctx context.Context) (done bool, err error) {
			if !wanted() {
				return false, nil
			}
			if list, err = scoped.List(ctx, options); apierrors.IsNotFound(err) {
				return false, nil
			}
			return true, err
		})
		return list, err
	}
	o.Informer = cache.NewSharedIndexInformer(&cache.ListWatch{ListWithContextFunc: list, WatchFuncWithContext: scoped.Watch},
		&unstructured.Unstructured{}, controller.GetResyncPeriod(ctx), cache.Indexers{cache.NamespaceIndex: cache.MetaNamespaceIndexFunc})
	_ = o.Informer.SetTransform(func(obj any) (any, error) { // fails only after the start
		if u, ok := obj.(*unstructured.Unstructured); ok {
			return decode[T](u)
		}
		return obj, nil
	})
	return o
}

func decode[T any](u *unstructured.Unstructured) (*T, error) {
	u.SetManagedFields(nil)
	typed := new(T)
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(u.Object, typed); err != nil {
		return nil, fmt.Errorf("decode %s %s: %w", u.GetKind(), u.GetName(), err)
	}
	return typed, nil
}

// Run implements controller.Informer.
func (o *Optional[T]) Run(stop <-chan struct{}) {
	wanted := func(context.Context) (bool, error) { return o.wanted(), nil }
	if wait.PollUntilContextCancel(wait.ContextForChannel(stop), time.Second, true, wanted) == nil {
		o.Informer.Run(stop)
	}
}

// HasSynced implements controller.Informer.
func (*Optional[T]) HasSynced() bool { return true }

// Cached returns a cached object, or nil.
func (o *Optional[T]) Cached(namespace, name string) *T {
	obj, _, _ := o.Informer.GetStore().GetByKey(namespace + "/" + name)
	typed, _ := obj.(*T)
	return typed
}

// In returns the cached objects of a namespace.
func (o *Optional[T]) In(namespace string) (objects []*T) {
	found, _ := o.Informer.GetIndexer().ByIndex(cache.NamespaceIndex, namespace) // fails for an unknown index only
	for _, obj := range found {
		objects = append(objects, obj.(*T))
	}
	return objects
}

// Find confirms a cache miss by a live read.
func (o *Optional[T]) Find(ctx context.Context, namespace, name string) (*T, error) {
	if cached := o.Cached(namespace, name); cached != nil {
		return cached, nil
	}
	return o.Live(ctx, namespace, name)
}

// Live returns nil if the name is empty, or if the object or its CRD does not exist.
func (o *Optional[T]) Live(ctx context.Context, namespace, name string) (*T, error) {
	if name == "" {
		return nil, nil
	}
	u, err := o.client.Namespace(namespace).Get(ctx, name, metav1.GetOptions{})
	if apierrors.IsNotFound(err) || objectname.Refused(err) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", name, err)
	}
	return decode[T](u)
}
