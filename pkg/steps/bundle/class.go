package bundle

import (
	"cmp"
	"context"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

var storageClasses = schema.GroupVersionResource{Group: "storage.k8s.io", Version: "v1", Resource: "storageclasses"}

// VirtualizationClass returns the default StorageClass for VM disks, or "" if there is none.
// It chooses as CDI does (pkg/controller/common/util.go, GetPlatformDefaultStorageClass).
func (v *Volumes) VirtualizationClass(ctx context.Context) (string, error) {
	classes, err := v.classes.List(ctx, "")
	classes = slices.DeleteFunc(classes, func(c metav1.PartialObjectMetadata) bool {
		return c.Annotations["storageclass.kubevirt.io/is-default-virt-class"] != "true"
	})
	if len(classes) == 0 {
		return "", err
	}
	return slices.MinFunc(classes, func(a, b metav1.PartialObjectMetadata) int {
		return cmp.Or(b.CreationTimestamp.Compare(a.CreationTimestamp.Time), cmp.Compare(a.Name, b.Name))
	}).Name, nil
}
