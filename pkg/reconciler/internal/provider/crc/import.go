package crc

import (
	"strings"

	corev1 "k8s.io/api/core/v1"

	"opdev.io/guestcluster/internal/base/crcbundle"
	"opdev.io/guestcluster/internal/base/egress"
	"opdev.io/guestcluster/internal/base/logins"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/reconciler/internal/provider"
)

// equipImport adds the objects that CDI needs to import a disk from a private server.
func equipImport(i *v1alpha1.ClusterInstance, setup *provider.Setup) {
	if crcbundle.ImportCAName(i) != "" {
		setup.DerivedConfigMap = importCA
	}
	if crcbundle.ImportLoginName(i) != "" {
		setup.DerivedSecret = importLogin
	}
}

func importChildren(i *v1alpha1.ClusterInstance) (children []provider.Child) {
	if name := crcbundle.ImportCAName(i); name != "" {
		children = append(children, provider.Child{Resource: provider.ConfigMaps, Kind: "ConfigMap", Name: name})
	}
	if name := crcbundle.ImportLoginName(i); name != "" {
		children = append(children, provider.Child{Resource: provider.Secrets, Kind: "Secret", Name: name})
	}
	return children
}

// importCA has the one key that all of CDI's clients read (pkg/image/nbdkit.go). The user's ConfigMap may have other keys, or DER.
func importCA(i *v1alpha1.ClusterInstance, identity *corev1.Secret) *corev1.ConfigMap {
	return &corev1.ConfigMap{
		ObjectMeta: i.ChildMeta(crcbundle.ImportCAName(i)), Immutable: new(true),
		Data: map[string]string{corev1.TLSCertKey: string(identity.Data[egress.TrustedCAKey])},
	}
}

// importLogin is the pull secret's entry in CDI's format. With empty values, CDI pulls anonymously (pkg/importer/transport.go).
func importLogin(i *v1alpha1.ClusterInstance, identity *corev1.Secret) *corev1.Secret {
	image := strings.TrimPrefix(i.Spec.Template.ReleaseImage, "docker://")
	login := logins.FromPullSecret(identity.Data[guestcluster.PullSecretKey]).ForImage(image)
	return &corev1.Secret{
		ObjectMeta: i.ChildMeta(crcbundle.ImportLoginName(i)), Immutable: new(true),
		Data: map[string][]byte{"accessKeyId": []byte(login.Username), "secretKey": []byte(login.Password)},
	}
}
