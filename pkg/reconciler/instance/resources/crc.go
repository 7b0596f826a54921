package resources

import (
	"crypto/rand"
	"fmt"
	"math/big"
	"strings"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// Inputs are what others provide for an instance. The identity Secret gets copies.
type Inputs interface {
	add(data map[string][]byte) error
}

// CRCInputs are the credentials of others that a crc instance is made from.
type CRCInputs struct {
	// BootKey is the private key that the disk trusts at first boot.
	BootKey []byte
	// PullSecret is a .dockerconfigjson.
	PullSecret []byte
	// IngressHosts are further names for the ingress certificate.
	IngressHosts []string
}

// add also makes the password of kubeadmin.
func (in *CRCInputs) add(data map[string][]byte) error {
	password, err := newPassword()
	if err != nil {
		return fmt.Errorf("generate kubeadmin's password: %w", err)
	}
	data[guestcluster.BootSSHPrivateKeyKey], data[guestcluster.PullSecretKey] = in.BootKey, in.PullSecret
	data[guestcluster.KubeadminPasswordKey] = []byte(password)
	return nil
}

// alphabet has no characters that are taken for one another.
const (
	alphabet      = "ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnpqrstuvwxyz23456789"
	passwordParts = 4
	partLength    = 5
)

// newPassword has the form that installers give kubeadmin: xxxxx-xxxxx-xxxxx-xxxxx.
func newPassword() (string, error) {
	parts := make([]string, passwordParts)
	for n := range parts {
		part := make([]byte, partLength)
		for k := range part {
			at, err := rand.Int(rand.Reader, big.NewInt(int64(len(alphabet))))
			if err != nil {
				return "", err
			}
			part[k] = alphabet[at.Int64()]
		}
		parts[n] = string(part)
	}
	return strings.Join(parts, "-"), nil
}

// GatherConfigMap is the empty ConfigMap that step gather fills.
func GatherConfigMap(i *v1alpha1.ClusterInstance) *corev1.ConfigMap {
	return &corev1.ConfigMap{ObjectMeta: i.ChildMeta(i.GatherName())}
}

// CloneBinding lets the instance's steps clone golden volumes. It stands beside
// the volumes, where an owner reference to the instance would mean nothing.
func CloneBinding(i *v1alpha1.ClusterInstance) *rbacv1.RoleBinding {
	b := binding(i, i.CloneBindingName(), "ClusterRole", guestcluster.CloneRole)
	b.Namespace, b.OwnerReferences = guestcluster.BundleNamespace, nil
	metav1.SetMetaDataAnnotation(&b.ObjectMeta, guestcluster.OwnerInstanceAnnotation, ownerOf(i))
	return b
}

// Owns says whether an object is the instance's own: by owner reference in its
// namespace, by label and annotation in another.
func Owns(i *v1alpha1.ClusterInstance, object metav1.Object) bool {
	if object.GetNamespace() == i.Namespace {
		return metav1.IsControlledBy(object, i) || isStateSecret(i, object)
	}
	elsewhere := object.GetNamespace() == guestcluster.BundleNamespace || object.GetNamespace() == i.ControlPlaneNamespace()
	return elsewhere && metav1.GetControllerOf(object) == nil &&
		object.GetLabels()[guestcluster.InstanceUIDLabel] == string(i.UID) &&
		object.GetAnnotations()[guestcluster.OwnerInstanceAnnotation] == ownerOf(i)
}

func ownerOf(i *v1alpha1.ClusterInstance) string {
	return fmt.Sprintf("%s/%s/%s", i.Namespace, i.Name, i.UID)
}
