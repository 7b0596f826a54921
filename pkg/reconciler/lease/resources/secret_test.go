package resources

import (
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"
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

func TestAKubeconfigWithoutANamespaceGetsDefault(t *testing.T) {
	want, err := clientcmd.Load(fmt.Appendf(nil, kubeconfigFormat, `, "namespace": "default"`))
	if err != nil {
		t.Fatal(err)
	}
	got, err := clientcmd.Load(handedOver(fmt.Appendf(nil, kubeconfigFormat, "")))
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

func TestAKubeconfigWithANamespaceIsCopied(t *testing.T) {
	want := fmt.Appendf(nil, kubeconfigFormat, `, "namespace": "tests"`)
	if diff := cmp.Diff(want, handedOver(want)); diff != "" {
		t.Error(diff)
	}
}
