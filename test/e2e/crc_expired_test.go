//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// TestExpiredBundle: it waits for the override, and is then prepared in the default class for virtualization.
func TestExpiredBundle(t *testing.T) {
	t.Parallel()
	const version = "4.98.8"
	name := v1alpha1.BundleName(version, "")
	t.Cleanup(func() { removeBundle(t, version) })
	for _, want := range []v1alpha1.Reason{v1alpha1.ReasonBundleExpired, v1alpha1.ReasonBundleReady} {
		bundle := fmt.Sprintf("{apiVersion: guestcluster.opdev.io/v1alpha1, kind: CRCBundle, metadata: {name: %s}, spec: {version: %s, allowExpiredBundle: %t}}",
			name, version, want == v1alpha1.ReasonBundleReady)
		if err := rig.ApplyText(t.Context(), "", bundle); err != nil {
			t.Fatal(err)
		}
		waitFor(t, string(want), func(ctx context.Context) (bool, string) {
			b, err := rig.Guest.GuestclusterV1alpha1().CRCBundles().Get(ctx, name, metav1.GetOptions{})
			if err != nil {
				return false, err.Error()
			}
			return b.ReadyReason() == want, fmt.Sprintf("%+v", b.Status)
		})
	}
	claim, err := rig.Kube.CoreV1().PersistentVolumeClaims(guestcluster.BundleNamespace).Get(t.Context(), name, metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	if class := ptr.Deref(claim.Spec.StorageClassName, ""); class != "rig-virt" {
		t.Errorf("the golden volume is in class %q", class)
	}
}
