package index

import (
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/cache"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// EnqueuePoolOfInstance is an event handler that wakes the pool of an instance,
// and the pool whose slot it takes without belonging to it.
func EnqueuePoolOfInstance(enqueue func(types.NamespacedName)) func(any) {
	return func(obj any) {
		i, ok := FinalState(obj).(*v1alpha1.ClusterInstance)
		if !ok {
			return
		}
		owner := slotOwner(i)
		if ref := i.Spec.PoolRef; ref != nil {
			enqueue(types.NamespacedName{Namespace: i.Namespace, Name: ref.Name})
			if ref.Name == owner {
				return
			}
		}
		if owner != "" {
			enqueue(types.NamespacedName{Namespace: i.Namespace, Name: owner})
		}
	}
}

// EnqueuePoolOfLease is an event handler that wakes the pool of a lease, if it has one.
func EnqueuePoolOfLease(enqueue func(types.NamespacedName)) func(any) {
	return func(obj any) {
		if l, ok := FinalState(obj).(*v1alpha1.ClusterLease); ok && l.PoolName() != "" {
			enqueue(types.NamespacedName{Namespace: l.PoolNamespace(), Name: l.PoolName()})
		}
	}
}

// FinalState is the object of an event, also of a deletion that was missed.
func FinalState(obj any) any {
	if gone, ok := obj.(cache.DeletedFinalStateUnknown); ok {
		return gone.Obj
	}
	return obj
}

// HandleAll calls handle with the object of each event. An object that took the
// place of another while no watch was open is one change to client-go: handle
// is called with the lost one too, for others may wait for its UID's end.
// So it is with a lease as it was before it left a pool. Lease renewals are skipped.
func HandleAll(handle func(any)) cache.ResourceEventHandler {
	return cache.ResourceEventHandlerFuncs{AddFunc: handle, DeleteFunc: handle, UpdateFunc: func(before, after any) {
		if replaced(before, after) || leftPool(before, after) {
			handle(before)
		}
		if !onlyRenewed(before, after) {
			handle(after)
		}
	}}
}

// HandleUnless is HandleAll without the updates that change nothing for a reconciler. It never skips
// a resync, an object that replaced another, or a lease that left a pool.
func HandleUnless[T metav1.Object](needless func(before, after T) bool, handle func(any)) cache.ResourceEventHandler {
	all := HandleAll(handle)
	return cache.ResourceEventHandlerFuncs{AddFunc: handle, DeleteFunc: handle, UpdateFunc: func(before, after any) {
		was, is := before.(T), after.(T)
		if was.GetResourceVersion() == is.GetResourceVersion() || replaced(before, after) || leftPool(before, after) || !needless(was, is) {
			all.OnUpdate(before, after)
		}
	}}
}

// OnlyStatusChanged compares two versions of a custom resource. The generation stands for the spec.
func OnlyStatusChanged[T metav1.ObjectMetaAccessor](before, after T) bool {
	was, is := *before.GetObjectMeta().(*metav1.ObjectMeta), after.GetObjectMeta().(*metav1.ObjectMeta)
	was.ResourceVersion, was.ManagedFields = is.ResourceVersion, is.ManagedFields
	return equality.Semantic.DeepEqual(&was, is)
}

// Gone calls handle with the last known state of each object that is no more.
func Gone(handle func(any)) cache.ResourceEventHandler {
	return cache.ResourceEventHandlerFuncs{
		DeleteFunc: func(obj any) { handle(FinalState(obj)) },
		UpdateFunc: func(before, after any) {
			if replaced(before, after) {
				handle(before)
			}
		},
	}
}

func replaced(before, after any) bool {
	was, wasErr := meta.Accessor(before)
	is, isErr := meta.Accessor(after)
	return wasErr == nil && isErr == nil && was.GetUID() != is.GetUID()
}

func leftPool(before, after any) bool {
	was, wasLease := before.(*v1alpha1.ClusterLease)
	is, isLease := after.(*v1alpha1.ClusterLease)
	return wasLease && isLease && was.PoolName() != "" && was.PoolName() != is.PoolName()
}

// FilterFinalState lets a filter of an event handler see the last known state of objects
// whose deletion no watch showed. Without it such a deletion wakes nobody.
func FilterFinalState(filter func(any) bool) func(any) bool {
	return func(obj any) bool { return filter(FinalState(obj)) }
}
