package catalog

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tektoncd/pipeline/pkg/client/clientset/versioned/fake"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime"
	utilruntime "k8s.io/apimachinery/pkg/util/runtime"
	clienttesting "k8s.io/client-go/testing"
	"knative.dev/pkg/system"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
)

// An installation by clusterctl has no namespace for bundles.
func TestForbiddenBundlesAreLoggedOnce(t *testing.T) {
	t.Setenv(system.NamespaceEnvKey, guestcluster.SystemNamespace)
	var logged, denied atomic.Int32
	handlers := utilruntime.ErrorHandlers
	t.Cleanup(func() { utilruntime.ErrorHandlers = handlers })
	utilruntime.ErrorHandlers = []utilruntime.ErrorHandler{func(context.Context, error, string, ...any) { logged.Add(1) }}
	synctest.Test(t, func(t *testing.T) {
		client := fake.NewSimpleClientset()
		client.PrependReactor("list", "tasks", func(a clienttesting.Action) (bool, runtime.Object, error) {
			if a.GetNamespace() != guestcluster.BundleNamespace {
				return false, nil, nil
			}
			denied.Add(1)
			return true, nil, apierrors.NewForbidden(a.GetResource().GroupResource(), "", nil)
		})
		if err := New(t.Context(), client).Start(t.Context().Done()); err != nil {
			t.Fatal(err)
		}
		time.Sleep(5 * time.Minute)
	})
	if logged.Load() != 1 || denied.Load() < 2 {
		t.Errorf("logged %d of %d denials, want 1 of several", logged.Load(), denied.Load())
	}
}
