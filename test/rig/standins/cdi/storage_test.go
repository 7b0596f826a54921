package cdi

import (
	"context"
	"errors"
	"io"
	"slices"
	"testing"
	"time"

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

func TestASlowCopyReportsProgress(t *testing.T) {
	var seen []int64
	work := func(context.Context, func(int64, int64)) error { return io.EOF }
	err := slowly(work, time.Millisecond)(t.Context(), func(done, _ int64) { seen = append(seen, done) })
	if !errors.Is(err, io.EOF) || len(seen) != 100 || !slices.IsSorted(seen) {
		t.Errorf("progress %v, error %v", seen, err)
	}
}
