package bootstrap

import (
	"errors"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"opdev.io/guestcluster/internal/base/manifest"
)

func TestQuotaWaitsForTheDefaultsOfALimitRange(t *testing.T) {
	pod := testObject("Pod", "web")
	err := apierrors.NewForbidden(schema.GroupResource{Resource: "pods"}, pod.Name, errors.New("failed quota: cpu: must specify limits.cpu for: web"))
	if cannotHeal(pod, err) {
		t.Error("the pod is not retried")
	}
	for kind, want := range map[string]bool{"LimitRange": false, "ConfigMap": true} {
		m := Manifests{all: []manifest.Object{pod, testObject(kind, "later")}}
		if got := m.lacksPrerequisite(pod, err); got != want {
			t.Errorf("before a %s: lacks a prerequisite is %t, want %t", kind, got, want)
		}
	}
}
