package instance

import (
	"fmt"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime"
	clienttesting "k8s.io/client-go/testing"

	"opdev.io/guestcluster/internal/base/foreign"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestHiddenPoolKeepsItsSpares(t *testing.T) {
	for _, hidden := range []bool{true, false} {
		i := provisioning()
		i.Spec.PoolRef, i.Spec.Slot = &v1alpha1.OwnerPool{Name: "p", UID: "pool"}, new(int32)
		w := newWorld(t, []runtime.Object{i}, nil)
		w.client.PrependReactor("get", "clusterpools", func(a clienttesting.Action) (bool, runtime.Object, error) {
			return hidden, nil, fmt.Errorf("%w: %w", apierrors.NewNotFound(a.GetResource().GroupResource(), "p"), foreign.ErrOwned)
		})
		if deleted, err := w.deleteStray(w.ctx, i); err != nil || deleted == hidden {
			t.Errorf("hidden %t: deleted %t, error %v", hidden, deleted, err)
		}
	}
}
