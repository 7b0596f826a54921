package cmdutil

import (
	"path/filepath"
	"strings"
	"testing"

	"k8s.io/cli-runtime/pkg/genericclioptions"
)

func TestMissingKubeconfigDoesNotMeanLocalhost(t *testing.T) {
	t.Setenv("KUBECONFIG", filepath.Join(t.TempDir(), "missing"))
	t.Setenv("KUBERNETES_SERVICE_HOST", "")
	o := &Options{Kube: genericclioptions.NewConfigFlags(true)}
	if _, err := o.restConfig(); err == nil || !strings.Contains(err.Error(), "no cluster is configured") {
		t.Errorf("got error %v", err)
	}
}

func TestAKubeconfigsContentInPlaceOfItsPathIsNotPrinted(t *testing.T) {
	token := strings.Repeat("sesame", 100)
	t.Setenv("KUBECONFIG", "users:\n- user:\n    token: "+token)
	o := &Options{Kube: genericclioptions.NewConfigFlags(true)}
	_, err := o.Clients()
	if err == nil {
		t.Fatal("got no error")
	}
	if strings.Contains(err.Error(), token) || !strings.Contains(err.Error(), "take a path") {
		t.Errorf("got error %v", err)
	}
}
