package instance

import (
	"context"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/cache"
	kubeclient "knative.dev/pkg/client/injection/kube/client"
	"knative.dev/pkg/controller"
	"knative.dev/pkg/injection"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	instanceinformer "opdev.io/guestcluster/pkg/client/injection/informers/guestcluster/v1alpha1/clusterinstance"
	leaseinformer "opdev.io/guestcluster/pkg/client/injection/informers/guestcluster/v1alpha1/clusterlease"
	"opdev.io/guestcluster/pkg/reconciler/instance/resources"
	"opdev.io/guestcluster/pkg/reconciler/internal/provider"
)

// watchKinds wakes instances by what happens to their machines and Routes.
func watchKinds(ctx context.Context, impl *controller.Impl, r *Reconciler) {
	r.kinds = &kinds{
		discovery: kubeclient.Get(ctx).Discovery(), client: r.dynamic, namespace: injection.GetNamespaceScope(ctx),
		first:    []cache.InformerSynced{instanceinformer.Get(ctx).Informer().HasSynced, leaseinformer.Get(ctx).Informer().HasSynced},
		appeared: func() { r.enqueueUnready(impl, corev1.NamespaceAll) },
		changed: func(gvr schema.GroupVersionResource, object *unstructured.Unstructured) {
			key, uid, ok := r.ownerOf(object)
			if !ok {
				return
			}
			if gvr == provider.Routes {
				r.repaired.forget(uid)
			}
			impl.EnqueueKey(key)
		},
	}
	r.kinds.run(ctx, 30*time.Second)
}

// ownerOf is the instance of a watched object: its owner, or the one whose UID
// is its label's value: for a running machine, which KubeVirt owns, and for a
// Route in a control-plane namespace.
func (r *Reconciler) ownerOf(object *unstructured.Unstructured) (types.NamespacedName, types.UID, bool) {
	if owner := metav1.GetControllerOf(object); owner != nil && owner.Kind == "ClusterInstance" {
		return types.NamespacedName{Namespace: object.GetNamespace(), Name: owner.Name}, owner.UID, true
	}
	uid, namespace := types.UID(object.GetLabels()[guestcluster.EndpointLabel]), object.GetNamespace()
	if object.GetKind() == resources.RouteGVK.Kind {
		uid, namespace = types.UID(object.GetLabels()[guestcluster.InstanceUIDLabel]), corev1.NamespaceAll
	}
	list, err := r.instances.ClusterInstances(namespace).List(labels.Everything())
	if err != nil || uid == "" {
		return types.NamespacedName{}, "", false
	}
	for _, i := range list {
		if i.UID == uid {
			return keyOf(i), uid, true
		}
	}
	return types.NamespacedName{}, "", false
}
