package resources

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// hostedService is the Service of the API server in the control-plane
// namespace; HyperShift gives it one port.
const hostedService = "kube-apiserver"

// HostedInputs are what others provide for a hosted cluster. They stand in the
// identity Secret under the keys that HyperShift reads.
type HostedInputs struct {
	// PullSecret is a .dockerconfigjson.
	PullSecret []byte
	// NodeSSHKey is a public key in authorized_keys format; empty for none.
	NodeSSHKey []byte
	// Mirrors is spec.imageContentSources of the HostedCluster; empty for none.
	Mirrors []byte
}

func (in *HostedInputs) add(data map[string][]byte) error {
	data[guestcluster.DockerConfigKey] = in.PullSecret
	if len(in.NodeSSHKey) > 0 {
		data[guestcluster.NodeSSHKeyKey] = in.NodeSSHKey
	}
	if len(in.Mirrors) > 0 {
		data[guestcluster.ImageContentSourcesKey] = in.Mirrors
	}
	return nil
}

// ServingSecret is the certificate of the external host in the form that a
// HostedCluster can refer to.
func ServingSecret(i *v1alpha1.ClusterInstance, identity *corev1.Secret) *corev1.Secret {
	immutable := true
	return &corev1.Secret{
		ObjectMeta: i.ChildMeta(i.ServingSecretName()), Type: corev1.SecretTypeTLS, Immutable: &immutable,
		Data: map[string][]byte{
			corev1.TLSCertKey:       identity.Data[guestcluster.ServingCertKey],
			corev1.TLSPrivateKeyKey: identity.Data[guestcluster.ServingKeyKey],
		},
	}
}

// HostedRoute passes TLS for host through to the hosted API server. It stands
// beside that, where an owner reference to the instance would mean nothing.
func HostedRoute(i *v1alpha1.ClusterInstance, host string) *unstructured.Unstructured {
	route := &unstructured.Unstructured{Object: map[string]any{
		"spec": map[string]any{
			"host": host,
			"tls":  map[string]any{"termination": "passthrough"},
			"to":   map[string]any{"kind": "Service", "name": hostedService},
		},
	}}
	route.SetGroupVersionKind(RouteGVK)
	route.SetNamespace(i.ControlPlaneNamespace())
	route.SetName(i.DerivedName())
	meta := i.ChildMeta("")
	metav1.SetMetaDataAnnotation(&meta, guestcluster.OwnerInstanceAnnotation, ownerOf(i))
	route.SetLabels(meta.Labels)
	route.SetAnnotations(meta.Annotations)
	return route
}
