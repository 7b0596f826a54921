package resources

import (
	"fmt"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/tools/clientcmd"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

const kubeconfigFormat = `{"apiVersion": "v1", "kind": "Config", "current-context": "c",
  "contexts": [{"name": "c", "context": {"cluster": "c", "user": "u"%s}}],
  "clusters": [{"name": "c", "cluster": {"server": "https://guest.test:443", "certificate-authority-data": "Y2E="}}],
  "users": [{"name": "u", "user": {"client-certificate-data": "Y2VydA==", "client-key-data": "a2V5"}}]}`

func handedOver(kubeconfig []byte) []byte {
	source := &corev1.Secret{Data: map[string][]byte{guestcluster.KubeconfigKey: kubeconfig}}
	return AccessSecret(&v1alpha1.ClusterLease{}, source).Data[guestcluster.KubeconfigKey]
}

func TestTheNamespaceIsDefaultUnlessOneIsSet(t *testing.T) {
	for field, want := range map[string]string{"": "default", `, "namespace": "tests"`: "tests"} {
		config, err := clientcmd.Load(handedOver(fmt.Appendf(nil, kubeconfigFormat, field)))
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range []string{config.CurrentContext, "c"} {
			if got := config.Contexts[name].Namespace; got != want {
				t.Errorf("context %s has the namespace %q, want %q", name, got, want)
			}
		}
	}
}
