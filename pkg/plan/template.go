package plan

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/api/equality"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// TemplateHash is the identity of what a pool makes: an HMAC, keyed by the pool
// UID, of the topology, the Pipeline's name, the template with zero fields left
// out, and status.inputsHash.
// A golden test pins it: an upgrade must not recycle every pool.
func TemplateHash(pool *v1alpha1.ClusterPool) (string, error) {
	spec := pool.Spec
	text, err := json.Marshal(struct {
		Type     v1alpha1.ClusterType     `json:"type"`
		Pipeline string                   `json:"pipeline"`
		Template v1alpha1.ClusterTemplate `json:"template"`
		Inputs   string                   `json:"inputs,omitempty"`
	}{spec.Type, v1alpha1.PipelineName(spec.Type, spec.Provisioning), withoutBundleOverride(spec.Template), pool.Status.InputsHash})
	if err != nil {
		return "", fmt.Errorf("encode template: %w", err)
	}
	return keyedHash(pool, text), nil
}

func keyedHash(pool *v1alpha1.ClusterPool, text []byte) string {
	mac := hmac.New(sha256.New, []byte(pool.UID))
	mac.Write(text)
	return hex.EncodeToString(mac.Sum(nil)[:16])
}

// PoolInputs is what the instances of a pool are made from beside the
// template. Others can change it without a word to the pool.
type PoolInputs struct {
	// PullSecret is a .dockerconfigjson.
	PullSecret []byte
	// BootKey opens the disk of a template without a bundle; empty if it is of no use.
	BootKey []byte
	// Bundle is the checksum of the CRCBundle.
	Bundle string
	// Hosted clusters have no disk to open. NodeSSHKey may log in to their nodes.
	Hosted     bool
	NodeSSHKey []byte
	// Host encodes all inputs of a kubeadm cluster, on hosts or in pods; the other fields are then unused.
	Host []byte
}

// InputsHash is the pool's next status.inputsHash. What cannot be used is not
// known: then the last hash stays, for no spare gets better by being replaced.
func InputsHash(pool *v1alpha1.ClusterPool, in PoolInputs) (hash string, known bool) {
	if in.Host != nil {
		return keyedHash(pool, in.Host), true
	}
	if PullSecretProblem(in.PullSecret) != "" || (!in.Hosted && in.Bundle == "" && len(in.BootKey) == 0) {
		return pool.Status.InputsHash, false
	}
	text := sha256.Sum256(in.PullSecret)
	return keyedHash(pool, slices.Concat(text[:], []byte(in.Bundle), in.BootKey, in.NodeSSHKey)), true
}

// InputsHashWithCA is InputsHash, extended by the certificates of
// template.trustedCARef if there are any. in is nil for a topology without inputs.
func InputsHashWithCA(pool *v1alpha1.ClusterPool, in *PoolInputs, trustedCA []byte) (hash string, known bool) {
	known = true
	if in != nil {
		hash, known = InputsHash(pool, *in)
	}
	if known && len(trustedCA) > 0 {
		hash = keyedHash(pool, append([]byte(hash), trustedCA...))
	}
	return hash, known
}

// Outdated says whether an instance was made from something else than the pool
// would make one from now. One that is being made has its copies of the inputs:
// it is outdated only when the template itself changed.
func Outdated(pool *v1alpha1.ClusterPool, i *v1alpha1.ClusterInstance, hash string) bool {
	making := i.Status.Run != nil && i.Status.ReadyTime == nil && !i.IsFailed()
	return IsStale(i, hash) && !(making && sameTemplate(pool, i)) && !keepsSpares(pool)
}

func sameTemplate(pool *v1alpha1.ClusterPool, i *v1alpha1.ClusterInstance) bool {
	return pool.Spec.Type == i.Spec.Type && equality.Semantic.DeepEqual(withoutBundleOverride(pool.Spec.Template), withoutBundleOverride(i.Spec.Template)) &&
		v1alpha1.PipelineName(pool.Spec.Type, pool.Spec.Provisioning) == v1alpha1.PipelineName(i.Spec.Type, i.Spec.Provisioning)
}

// IsStale says whether an instance was made from another template than the one hashed.
func IsStale(instance *v1alpha1.ClusterInstance, hash string) bool {
	return instance.Annotations[guestcluster.TemplateHashAnnotation] != hash
}
