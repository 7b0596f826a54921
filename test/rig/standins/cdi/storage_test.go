package cdi

import (
	"testing"

	storagev1 "k8s.io/api/storage/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
)

func TestTheVirtClassIsTheDefault(t *testing.T) {
	classes := []*storagev1.StorageClass{
		{ObjectMeta: metav1.ObjectMeta{Name: "plain"}},
		{ObjectMeta: metav1.ObjectMeta{Name: "virt", Annotations: map[string]string{annotationVirtClass: "true"}}},
	}
	for want, given := range map[string]*string{"virt": nil, "plain": new("plain")} {
		claim := golden.DeepCopy()
		claim.Spec.StorageClassName = given
		preferVirtClass(claim, classes)
		if got := ptr.Deref(claim.Spec.StorageClassName, ""); got != want {
			t.Errorf("class %q, want %q", got, want)
		}
	}
}
