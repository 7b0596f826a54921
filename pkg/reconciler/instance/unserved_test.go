package instance

import (
	"net/http"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime"
	clienttesting "k8s.io/client-go/testing"
	"k8s.io/client-go/tools/cache"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	listers "opdev.io/guestcluster/pkg/client/listers/guestcluster/v1alpha1"
)

func TestUnservedLeaseAPIDeletesNoInstance(t *testing.T) {
	i := provisioning()
	i.Spec.ClaimRef = &v1alpha1.ClaimReference{LeaseNamespace: "ci", LeaseName: "job", LeaseUID: "l1"}
	w := newWorld(t, []runtime.Object{i}, nil)
	w.leases = listers.NewClusterLeaseLister(cache.NewIndexer(cache.MetaNamespaceKeyFunc, nil))
	w.client.PrependReactor("*", "clusterleases", func(a clienttesting.Action) (bool, runtime.Object, error) {
		return true, nil, apierrors.NewGenericServerResponse(http.StatusNotFound, a.GetVerb(), a.GetResource().GroupResource(), "", "404 page not found", 0, true)
	})
	if deleted, err := w.deleteUnwanted(w.ctx, i); deleted || err == nil {
		t.Errorf("deleted %t, error %v", deleted, err)
	}
}
