package instance

import (
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/runtime"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestUnsupportedTypeIsReported(t *testing.T) {
	i := provisioning()
	i.Spec.Type = "future"
	w := newWorld(t, []runtime.Object{i.DeepCopy()}, rightsOf(i))
	if err := w.ReconcileKind(w.ctx, i); err != nil || i.Status.ReadyReason() != v1alpha1.ReasonUnsupportedType {
		t.Errorf("error %v, Ready is %q", err, i.Status.ReadyReason())
	}
	i.DeletionTimestamp = deleted().DeletionTimestamp
	if err := w.FinalizeKind(w.ctx, i); err == nil || !strings.Contains(deletingText(i), `no provider for type "future"`) {
		t.Errorf("the finalizer must stay: error %v, Deleting is %q", err, deletingText(i))
	}
	if actions := append(w.dynamic.Actions(), w.kube.Actions()...); len(actions) > 0 {
		t.Errorf("children were accessed: %v", actions)
	}
}
