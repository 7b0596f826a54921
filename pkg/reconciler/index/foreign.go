package index

import (
	"context"
	"fmt"
	"slices"
	"sync"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/record"
	"knative.dev/pkg/controller"
	"knative.dev/pkg/injection"

	"opdev.io/guestcluster/internal/base/foreign"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/client/clientset/versioned"
	typedclient "opdev.io/guestcluster/pkg/client/clientset/versioned/typed/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/client/injection/client"
	"opdev.io/guestcluster/pkg/reconciler/event"
)

func init() { injection.Default.RegisterClient(hideForeign) }

// hideForeign wraps the injected client, so that neither a cache nor a live read returns an
// object of the other operator. Reconcilers write and delete only what they have read.
func hideForeign(ctx context.Context, _ *rest.Config) context.Context {
	report := &foreignReport{events: controller.GetEventRecorder(event.WithLog(ctx, "guestcluster-controller"))}
	return context.WithValue(ctx, client.Key{}, ownClientset{client.Get(ctx), report})
}

// foreignReport records one Event for each foreign object.
type foreignReport struct {
	events   record.EventRecorder
	reported sync.Map // by UID
}

// hides reports whether an object is foreign.
func (r *foreignReport) hides(object runtime.Object) bool {
	o, ok := object.(metav1.Object)
	if !ok || !foreign.Is(o) {
		return false
	}
	if _, repeated := r.reported.LoadOrStore(o.GetUID(), true); !repeated {
		r.events.Event(object, corev1.EventTypeWarning, string(v1alpha1.ReasonForeignObject), "This object "+foreign.ErrOwned.Error())
	}
	return true
}

// filterEvent turns the change of a foreign object into a deletion, because a cache may have held it until now.
func (r *foreignReport) filterEvent(e watch.Event) (watch.Event, bool) {
	if o, ok := e.Object.(metav1.Object); ok && e.Type == watch.Deleted {
		r.reported.Delete(o.GetUID())
	} else if r.hides(e.Object) {
		return watch.Event{Type: watch.Deleted, Object: e.Object}, e.Type == watch.Modified
	}
	return e, true
}

// kindClient is the part of a typed client that can reveal a foreign object.
type kindClient[T, L runtime.Object] interface {
	Create(context.Context, T, metav1.CreateOptions) (T, error)
	Get(context.Context, string, metav1.GetOptions) (T, error)
	List(context.Context, metav1.ListOptions) (L, error)
	Watch(context.Context, metav1.ListOptions) (watch.Interface, error)
}

// ownObjects is a kindClient without the foreign objects.
type ownObjects[T, L runtime.Object] struct {
	all      kindClient[T, L]
	resource string
	report   *foreignReport
}

func (c ownObjects[T, L]) groupResource() schema.GroupResource {
	return schema.GroupResource{Group: guestcluster.GroupName, Resource: c.resource}
}

// Create is denied if a foreign object has the name. With AlreadyExists, the caller would wait for its cache forever.
func (c ownObjects[T, L]) Create(ctx context.Context, object T, options metav1.CreateOptions) (T, error) {
	created, err := c.all.Create(ctx, object, options)
	if apierrors.IsAlreadyExists(err) {
		name, _ := meta.NewAccessor().Name(object) // each kind has a name
		if existing, getErr := c.all.Get(ctx, name, metav1.GetOptions{}); getErr == nil && c.report.hides(existing) {
			err = apierrors.NewForbidden(c.groupResource(), name, fmt.Errorf("an object of that name %w", foreign.ErrOwned))
		}
	}
	return created, err
}

// Get returns a NotFound error that wraps foreign.ErrOwned for a foreign object.
func (c ownObjects[T, L]) Get(ctx context.Context, name string, options metav1.GetOptions) (T, error) {
	object, err := c.all.Get(ctx, name, options)
	if err == nil && c.report.hides(object) {
		var none T
		return none, fmt.Errorf("%w: it %w", apierrors.NewNotFound(c.groupResource(), name), foreign.ErrOwned)
	}
	return object, err
}

func (c ownObjects[T, L]) List(ctx context.Context, options metav1.ListOptions) (L, error) {
	list, err := c.all.List(ctx, options)
	if err != nil {
		return list, err
	}
	items, err := meta.ExtractList(list)
	if err != nil || !slices.ContainsFunc(items, c.report.hides) {
		return list, err
	}
	return list, meta.SetList(list, slices.DeleteFunc(items, c.report.hides))
}

func (c ownObjects[T, L]) Watch(ctx context.Context, options metav1.ListOptions) (watch.Interface, error) {
	all, err := c.all.Watch(ctx, options)
	if err != nil {
		return nil, err
	}
	return filteredWatch{watch.Filter(all, c.report.filterEvent)}, nil
}

// filteredWatch drains a watch.Filter when it stops. Its goroutine would otherwise block on the last event forever.
type filteredWatch struct{ watch.Interface }

func (w filteredWatch) Stop() {
	w.Interface.Stop()
	go func() {
		for range w.ResultChan() {
		}
	}()
}

type ownClientset struct {
	versioned.Interface
	report *foreignReport
}

func (c ownClientset) GuestclusterV1alpha1() typedclient.GuestclusterV1alpha1Interface {
	return ownGroup{c.Interface.GuestclusterV1alpha1(), c.report}
}

type ownGroup struct {
	typedclient.GuestclusterV1alpha1Interface
	report *foreignReport
}

// These embed a typed client one level deeper than ownObjects, whose methods therefore take precedence.
type (
	poolClient struct {
		typedclient.ClusterPoolInterface
	}
	instanceClient struct {
		typedclient.ClusterInstanceInterface
	}
	leaseClient struct {
		typedclient.ClusterLeaseInterface
	}
	bundleClient struct{ typedclient.CRCBundleInterface }
)

func own[T, L runtime.Object](all kindClient[T, L], resource string, report *foreignReport) ownObjects[T, L] {
	return ownObjects[T, L]{all, resource, report}
}

func (g ownGroup) ClusterPools(namespace string) typedclient.ClusterPoolInterface {
	all := g.GuestclusterV1alpha1Interface.ClusterPools(namespace)
	return struct {
		poolClient
		ownObjects[*v1alpha1.ClusterPool, *v1alpha1.ClusterPoolList]
	}{poolClient{all}, own(all, "clusterpools", g.report)}
}

func (g ownGroup) ClusterInstances(namespace string) typedclient.ClusterInstanceInterface {
	all := g.GuestclusterV1alpha1Interface.ClusterInstances(namespace)
	return struct {
		instanceClient
		ownObjects[*v1alpha1.ClusterInstance, *v1alpha1.ClusterInstanceList]
	}{instanceClient{all}, own(all, "clusterinstances", g.report)}
}

func (g ownGroup) ClusterLeases(namespace string) typedclient.ClusterLeaseInterface {
	all := g.GuestclusterV1alpha1Interface.ClusterLeases(namespace)
	return struct {
		leaseClient
		ownObjects[*v1alpha1.ClusterLease, *v1alpha1.ClusterLeaseList]
	}{leaseClient{all}, own(all, "clusterleases", g.report)}
}

func (g ownGroup) CRCBundles() typedclient.CRCBundleInterface {
	all := g.GuestclusterV1alpha1Interface.CRCBundles()
	return struct {
		bundleClient
		ownObjects[*v1alpha1.CRCBundle, *v1alpha1.CRCBundleList]
	}{bundleClient{all}, own(all, "crcbundles", g.report)}
}
