package instance

import (
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestOpenShiftNeverDefaultsToClusterIP(t *testing.T) {
	i := provisioning()
	config := asChild(i, schema.GroupVersion{Group: "config.openshift.io", Version: "v1"}, "Ingress", "cluster")
	config.SetNamespace("")
	w := newWorld(t, nil, []runtime.Object{config}) // its discovery answers 404
	if got, err := w.chooseExposure(w.ctx, i); err == nil || !strings.Contains(err.Error(), string(v1alpha1.ReasonRouteAPIMissing)) {
		t.Errorf("got %q, %v", got, err)
	}
}
