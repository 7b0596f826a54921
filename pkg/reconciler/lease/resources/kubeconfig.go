package resources

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/clientcmd"
)

// withNamespace sets the current context's namespace to default if it has none.
// Inside a pod, client-go would otherwise use the pod's namespace, which the guest lacks.
// The caller has validated the kubeconfig; an invalid one is returned unchanged.
func withNamespace(kubeconfig []byte) []byte {
	config, err := clientcmd.Load(kubeconfig)
	if err != nil {
		return kubeconfig
	}
	current := config.Contexts[config.CurrentContext]
	if current == nil || current.Namespace != "" {
		return kubeconfig
	}
	current.Namespace = metav1.NamespaceDefault
	completed, err := clientcmd.Write(*config)
	if err != nil {
		return kubeconfig
	}
	return completed
}
