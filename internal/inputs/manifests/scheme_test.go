package manifests

import (
	"testing"

	"k8s.io/client-go/kubernetes/scheme"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestKindsOfTheControllerAreNotBuiltIn(t *testing.T) {
	if err := v1alpha1.AddToScheme(scheme.Scheme); err != nil { // as the generated reconcilers do
		t.Fatal(err)
	}
	pool := object("guestcluster.opdev.io/v1alpha1", "ClusterPool", "default", "spec: {maxSize: large}")
	if _, err := check(files{"a.yaml": operator + pool}, ""); err != nil {
		t.Error(err)
	}
}
