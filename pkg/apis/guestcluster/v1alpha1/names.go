package v1alpha1

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
)

// DefaultArch is the architecture of a bundle when nothing names one.
const DefaultArch = "amd64"

// MaxHCPNamespace is how long the name of a namespace with hosted clusters may be:
// HyperShift learns the ingress domain from a Route in it, and OpenShift makes one
// label of that Route's host from both names. <namespace>-gc-<16 hex>, the control
// plane's namespace, would leave 43.
const MaxHCPNamespace = maxLabelLength - len("kubevirt-infra-temp-route-")

const (
	// readableNameLength bounds the part of the instance's name in derived names,
	// so that gc-<part>-<hash> plus a suffix is a DNS label.
	readableNameLength = 30
	maxLabelLength     = 63
	maxHostLength      = 253
)

// DerivedName is the name of the instance's Service, Route, ServiceAccount, Role
// and RoleBindings, and the start of all its others'. It hashes namespace, name
// and UID: a slot's next instance shares nothing with the last.
func (i *ClusterInstance) DerivedName() string { return DerivedName(i) }

// DerivedName is the name of the children of an instance or an SSHCluster.
func DerivedName(owner metav1.Object) string {
	return fmt.Sprintf("gc-%s-%s", readable(owner, readableNameLength), hashOf(owner, 5))
}

// Hostname is the external host of the guest API below an ingress domain:
// api-<part>-<hash>. A long domain shortens the part, never the hash, which
// alone keeps tenant/a-b and tenant-a/b, and two lives of a slot, apart.
func (i *ClusterInstance) Hostname(domain string) string { return Hostname(i, domain) }

// Hostname is the host of the Route of an instance or an SSHCluster.
func Hostname(owner metav1.Object, domain string) string {
	hash := hashOf(owner, 8)
	room := min(maxLabelLength, maxHostLength-len("."+domain)) - len("api--"+hash)
	return fmt.Sprintf("api-%s-%s.%s", readable(owner, max(room, 1)), hash, domain)
}

// readable is the start of an object's name as part of a DNS label.
func readable(o metav1.Object, length int) string {
	part := strings.ReplaceAll(o.GetName(), ".", "-")
	return strings.TrimRight(part[:min(length, len(part))], "-")
}

// hashOf hashes the identity of an object. No part of an identity contains the separator.
func hashOf(o metav1.Object, bytes int) string {
	sum := sha256.Sum256([]byte(o.GetNamespace() + "/" + o.GetName() + "/" + string(o.GetUID())))
	return hex.EncodeToString(sum[:bytes])
}

// RunName is the deterministic name of the provisioning run of an attempt.
func (i *ClusterInstance) RunName(attempt int32) string {
	return fmt.Sprintf("%s-provision-%d", i.DerivedName(), attempt)
}

// IdentitySecretName is the name of the immutable Secret with keys and
// certificates. It is hashed like the rest: a kubelet keeps an immutable Secret
// by name, and gave a slot's next guest the certificate of the last.
func (i *ClusterInstance) IdentitySecretName() string {
	return i.DerivedName() + "-identity"
}

// KubeconfigSecretName is the name of the Secret that the provisioning run fills.
func (i *ClusterInstance) KubeconfigSecretName() string {
	return i.DerivedName() + "-kubeconfig"
}

// GatherName is the name of the ConfigMap with what was gathered of a failed guest.
func (i *ClusterInstance) GatherName() string {
	return i.DerivedName() + "-gather"
}

// CloneBindingName is the name of the RoleBinding in namespace
// guestcluster-bundles that lets the instance's steps clone its golden volume.
func (i *ClusterInstance) CloneBindingName() string {
	return i.DerivedName() + "-clone"
}

// ServingSecretName is the name of the kubernetes.io/tls Secret with which a
// hosted API server answers at the instance's external host.
func (i *ClusterInstance) ServingSecretName() string {
	return i.DerivedName() + "-serving"
}

// HostedClusterName is the name of the instance's HostedCluster and NodePool:
// gc-<part>-<16 hex>. HyperShift runs its control plane in a namespace called
// <namespace>-<this>, so a long namespace shortens the part, never the hash.
func (i *ClusterInstance) HostedClusterName() string {
	hash := hashOf(i, 8)
	room := maxLabelLength - len(i.Namespace+"-gc--"+hash)
	part := readable(i, min(max(room, 0), readableNameLength))
	if part == "" {
		return "gc-" + hash
	}
	return "gc-" + part + "-" + hash
}

// ControlPlaneNamespace is where HyperShift runs the control plane. It is no
// valid name when the instance's namespace has more than MaxHCPNamespace characters.
func (i *ClusterInstance) ControlPlaneNamespace() string {
	return i.Namespace + "-" + i.HostedClusterName()
}

// NodePodNames returns the names of the pods that are the instance's nodes, the
// control plane first. Only type pod has any.
func (i *ClusterInstance) NodePodNames() []string {
	if i.Spec.Template.Pod == nil {
		return nil
	}
	var names []string
	for n := range i.Spec.Template.Pod.Workers + 1 {
		names = append(names, fmt.Sprintf("%s-node-%d", i.DerivedName(), n))
	}
	return names
}

// BundleName is the name of the CRCBundle of a version, and of its golden volume.
func BundleName(version, arch string) string {
	return "crc-" + version + "-" + cmp.Or(arch, DefaultArch)
}

// BundleName is the name of the CRCBundle of a version of this preset, and of its golden volume.
func (p CRCPreset) BundleName(version, arch string) string {
	if p == PresetOKD {
		version = "okd-" + version
	}
	return BundleName(version, arch)
}

// Bundle is the CRCBundle that clusters of a type are cloned from; empty when
// they need none.
func (t *ClusterTemplate) Bundle(kind ClusterType) string {
	if kind != TypeCRC || t.CRCVersion == "" {
		return ""
	}
	return t.CRCPreset.BundleName(t.CRCVersion, t.CRCArch)
}

// NeedsPullSecret is false for OKD, unless the template names a pull secret.
func (t *ClusterTemplate) NeedsPullSecret() bool {
	return t.CRCPreset != PresetOKD || t.PullSecretRef != nil
}

// BootKeySecretName is the name of the Secret with a bundle's boot key.
func BootKeySecretName(bundle string) string {
	return bundle + "-boot-key"
}

// InstanceName is the name of the instance in a slot of a pool.
func InstanceName(pool string, slot int32) string {
	return fmt.Sprintf("%s-%d", pool, slot)
}

// PullSecretName is the name of the pull secret in the pool's namespace.
func (t *ClusterTemplate) PullSecretName() string {
	if t.PullSecretRef != nil {
		return t.PullSecretRef.Name
	}
	return guestcluster.DefaultPullSecret
}

// PipelineName is the name of the provisioning Pipeline of a topology.
func PipelineName(kind ClusterType, p *Provisioning) string {
	if p != nil && p.Pipeline != "" {
		return p.Pipeline
	}
	return "provision-" + string(kind)
}
