package check

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/utils/ptr"

	"opdev.io/guestcluster/internal/cli/kubeapi"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// reclaimPolicy notes a StorageClass that keeps the disks of deleted clusters.
// The check of the class itself reports one that is missing or cannot be read.
func (c *checker) reclaimPolicy(ctx context.Context, spec v1alpha1.ClusterPoolSpec) {
	name := c.diskClass(ctx, spec)
	if name == "" {
		name, _ = c.defaultDiskClass(ctx)
	}
	class, err := kubeapi.Get[storagev1.StorageClass](ctx, c.client, storageClasses, "", name)
	if err == nil && ptr.Deref(class.ReclaimPolicy, "") == corev1.PersistentVolumeReclaimRetain {
		c.add(Note, "Reclaim policy of StorageClass "+name, "it is Retain, so each deleted cluster leaves its disks, "+
			"with the pull secret and the job's data; set template.storageClassName to a class with the policy Delete",
			"kubectl get storageclasses")
	}
}
