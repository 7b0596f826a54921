package plan

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestBundleUsable(t *testing.T) {
	ready := func(b *v1alpha1.CRCBundle) { b.MarkReady(v1alpha1.Prepared{}) }
	storage := func(name string) func(*v1alpha1.CRCBundle) {
		return func(b *v1alpha1.CRCBundle) { ready(b); b.Spec.StorageClassName = name }
	}
	rows := map[string]struct {
		bundle *v1alpha1.CRCBundle
		class  string
		ok     bool
		reason v1alpha1.Reason
		says   string
	}{
		"there is none":    {nil, "", false, v1alpha1.ReasonBundleNotReady, "is being created"},
		"it was just made": {bundle(), "", false, v1alpha1.ReasonBundleNotReady, "is being prepared"},
		"it is being prepared": {bundle(func(b *v1alpha1.CRCBundle) {
			b.MarkRun(v1alpha1.RunStatus{})
			b.MarkWaiting(v1alpha1.ReasonBundlePreparing, "run r")
		}), "",
			false, v1alpha1.ReasonBundleNotReady, "BundlePreparing: run r"},
		"it failed": {bundle(func(b *v1alpha1.CRCBundle) {
			b.MarkFailed(v1alpha1.FailureStatus{}, "no such bundle at https://mirror")
		}), "",
			false, v1alpha1.ReasonBundleFailed, "failed: no such bundle at https://mirror; correct the template, or ask a cluster administrator to fix the cause and run: kubectl delete crcbundle " + bundleName},
		"it was lost":                   {bundle(ready, func(b *v1alpha1.CRCBundle) { b.MarkLost("the volume is gone: delete it", metav1.Time{}) }), "", false, v1alpha1.ReasonBundleFailed, "CRCBundle " + bundleName + ": the volume is gone: delete it"},
		"it is deleted":                 {bundle(ready, func(b *v1alpha1.CRCBundle) { b.DeletionTimestamp = &metav1.Time{} }), "", false, v1alpha1.ReasonBundleNotReady, "is being deleted"},
		"it is Ready":                   {bundle(ready), "", true, v1alpha1.ReasonNamespaceEnabled, ""},
		"the same class":                {bundle(storage("fast")), "fast", true, v1alpha1.ReasonNamespaceEnabled, ""},
		"another class":                 {bundle(storage("fast")), "slow", true, v1alpha1.ReasonBundleStorageDiffers, "has fast storage class and the pool asks for slow: clones"},
		"only the bundle names a class": {bundle(storage("fast")), "", true, v1alpha1.ReasonNamespaceEnabled, ""},
		"only the pool names a class":   {bundle(ready), "slow", true, v1alpha1.ReasonBundleStorageDiffers, "has the default storage class"},
	}
	for name, row := range rows {
		got := BundleUsable(&v1alpha1.ClusterTemplate{CRCVersion: "4.22.7", StorageClassName: row.class}, row.bundle)
		if got.OK != row.ok || got.Reason != row.reason || !strings.Contains(got.Message, row.says) {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}
