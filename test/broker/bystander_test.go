package broker_test

import (
	"context"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"opdev.io/guestcluster/test/internal/broker"
)

// TestTeardownKeepsBystandersNamedLikeChildren gives teardown objects that only
// the owner reference distinguishes from the instance's children. The audit
// reports any change to them.
func TestTeardownKeepsBystandersNamedLikeChildren(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := auditedWorld(t)
		first := w.start()
		w.sizedPool(1, 1)
		w.available(1)
		first.Stop()
		instance, err := w.instances.Get(t.Context(), poolName+"-0", metav1.GetOptions{})
		w.succeeds(err)
		w.disown("secrets", instance.IdentitySecretName())
		w.disown("serviceaccounts", instance.DerivedName())
		w.disown("services", instance.DerivedName())
		w.succeeds(w.pools.Delete(t.Context(), poolName, metav1.DeleteOptions{}))
		w.succeeds(w.instances.Delete(t.Context(), instance.Name, metav1.DeleteOptions{}))
		w.start()
		w.eventually("the deletion of the instance", func(ctx context.Context) string { return w.lacksTotal(ctx, 0) })
		w.end()
	})
}

// disown replaces a child by a bystander with the same name, labels and content.
func (w *world) disown(resource, name string) {
	w.t.Helper()
	ctx := w.t.Context()
	client := w.server.Dynamic.Resource(schema.GroupVersionResource{Version: "v1", Resource: resource}).Namespace(w.namespace)
	object, err := client.Get(ctx, name, metav1.GetOptions{})
	w.succeeds(err)
	w.succeeds(client.Delete(ctx, name, metav1.DeleteOptions{}))
	object.SetUID("")
	object.SetResourceVersion("")
	object.SetOwnerReferences(nil)
	object.SetLabels(labels.Merge(object.GetLabels(), labels.Set{broker.BystanderLabel: "true"}))
	unstructured.RemoveNestedField(object.Object, "spec", "clusterIP") // another test may have it by now
	unstructured.RemoveNestedField(object.Object, "spec", "clusterIPs")
	_, err = client.Create(ctx, object, metav1.CreateOptions{})
	w.succeeds(err)
}
