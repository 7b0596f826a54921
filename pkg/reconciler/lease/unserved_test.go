package lease

import (
	"net/http"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime"
	clienttesting "k8s.io/client-go/testing"
	"k8s.io/client-go/tools/cache"

	clientfake "opdev.io/guestcluster/pkg/client/clientset/versioned/fake"
	listers "opdev.io/guestcluster/pkg/client/listers/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/reconciler/claim"
)

func TestUnservedAPIIsNotADeletion(t *testing.T) {
	lease, i := boundPair()
	client := clientfake.NewSimpleClientset(lease, i)
	client.PrependReactor("*", "*", func(a clienttesting.Action) (bool, runtime.Object, error) {
		return true, nil, apierrors.NewGenericServerResponse(http.StatusNotFound, a.GetVerb(), a.GetResource().GroupResource(), "", "404 page not found", 0, true)
	})
	r := &Reconciler{Client: client, Instances: listers.NewClusterInstanceLister(cache.NewIndexer(cache.MetaNamespaceKeyFunc, nil))}
	_, _, readErr := r.instanceState(t.Context(), lease)
	for call, err := range map[string]error{
		"read the instance":   readErr,
		"delete the instance": claim.DeleteClaimed(t.Context(), client, i.Namespace, i.Name, i.UID),
		"read the lease":      r.takeBack(t.Context(), lease),
		"delete the lease":    r.remove(t.Context(), lease),
	} {
		if err == nil {
			t.Errorf("%s: no error", call)
		}
	}
}
