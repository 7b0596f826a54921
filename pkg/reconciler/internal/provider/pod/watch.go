package pod

import (
	"context"
	"sync"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	coreinformers "k8s.io/client-go/informers/core/v1"
	"k8s.io/client-go/kubernetes"
	corelisters "k8s.io/client-go/listers/core/v1"
	"k8s.io/client-go/tools/cache"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/reconciler/index"
)

// watcher has one informer for each namespace with node pods.
type watcher struct {
	// ctx is the controller's: an informer outlives the reconcile that starts it.
	ctx  context.Context
	kube kubernetes.Interface
	wake func(instance types.NamespacedName)

	mu        sync.Mutex
	informers map[string]cache.SharedIndexInformer
}

func newWatcher(ctx context.Context, kube kubernetes.Interface, wake func(types.NamespacedName)) *watcher {
	return &watcher{ctx: ctx, kube: kube, wake: wake, informers: map[string]cache.SharedIndexInformer{}}
}

// watch returns the cached node pods of a namespace, which may be old or missing, and wakes their instances
// when they change. The informer ends when its last pod is gone or the controller has lost the permission.
func (w *watcher) watch(namespace string) corelisters.PodNamespaceLister {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.informers[namespace] == nil {
		w.informers[namespace] = w.start(namespace)
	}
	return corelisters.NewPodLister(w.informers[namespace].GetIndexer()).Pods(namespace)
}

func (w *watcher) start(namespace string) cache.SharedIndexInformer {
	informer := coreinformers.NewFilteredPodInformer(w.kube, namespace, 0, cache.Indexers{},
		func(o *metav1.ListOptions) { o.LabelSelector = guestcluster.NodeLabel })
	ctx, cancel := context.WithCancel(w.ctx)
	stop := sync.OnceFunc(func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		delete(w.informers, namespace)
		cancel()
	})
	// None of these fails before the informer is started.
	_ = informer.SetTransform(trim)
	_ = informer.SetWatchErrorHandlerWithContext(func(ctx context.Context, r *cache.Reflector, err error) {
		if apierrors.IsForbidden(err) {
			stop() // the instance reports it after its own read
		} else {
			cache.DefaultWatchErrorHandler(ctx, r, err)
		}
	})
	_, _ = informer.AddEventHandler(index.HandleAll(func(obj any) {
		if len(informer.GetStore().ListKeys()) == 0 {
			stop()
		}
		if pod, ok := index.FinalState(obj).(*corev1.Pod); ok {
			if owner := metav1.GetControllerOf(pod); owner != nil {
				w.wake(types.NamespacedName{Namespace: namespace, Name: owner.Name})
			}
		}
	}))
	go informer.RunWithContext(ctx)
	return informer
}

// trim drops what diagnose and prepareForDrains do not read, such as the boot script.
func trim(obj any) (any, error) {
	if pod, ok := obj.(*corev1.Pod); ok {
		pod.ManagedFields = nil
		keepEvictionAnnotations(pod)
		pod.Spec = corev1.PodSpec{NodeName: pod.Spec.NodeName, ReadinessGates: pod.Spec.ReadinessGates}
	}
	return obj, nil
}
