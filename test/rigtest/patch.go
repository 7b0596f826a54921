package rigtest

import (
	"context"
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

// PodSecurityLabel sets the level that a namespace enforces.
const PodSecurityLabel = "pod-security.kubernetes.io/enforce"

// LabelNamespace sets one label.
func (r *Rig) LabelNamespace(ctx context.Context, name, key, value string) error {
	patch := fmt.Appendf(nil, `{"metadata":{"labels":{%q:%q}}}`, key, value)
	_, err := r.Kube.CoreV1().Namespaces().Patch(ctx, name, types.MergePatchType, patch, metav1.PatchOptions{})
	return err
}

// ConfirmDeletion lets a namespace be deleted although it has claimed hosts or external clusters. It need not exist.
func (r *Rig) ConfirmDeletion(ctx context.Context, namespace string) error {
	patch := []byte(`{"metadata":{"annotations":{"guestcluster.opdev.io/confirm-deletion":"true"}}}`)
	_, err := r.Kube.CoreV1().Namespaces().Patch(ctx, namespace, types.MergePatchType, patch, metav1.PatchOptions{})
	return ignoreNotFound(err)
}

// PatchPool merges JSON into the spec of an example's pool.
func (r *Rig) PatchPool(ctx context.Context, name, spec string) error {
	_, err := r.Guest.GuestclusterV1alpha1().ClusterPools(exampleNamespace).Patch(ctx, name, types.MergePatchType, []byte(`{"spec":`+spec+`}`), metav1.PatchOptions{})
	return err
}
