package check

import (
	"context"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/utils/ptr"

	"opdev.io/guestcluster/internal/cli/kubeapi"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// reclaimPolicy notes a StorageClass that keeps the disks of deleted clusters.
// The check of the class itself reports one that is missing or cannot be read.
func (c *checker) reclaimPolicy(ctx context.Context, spec v1alpha1.ClusterPoolSpec) {
	name, _ := c.effectiveDiskClass(ctx, spec)
	class, err := kubeapi.Get[storagev1.StorageClass](ctx, c.client, storageClasses, "", name)
	if err != nil {
		return
	}
	cause, wanted := retention(class)
	if cause != "" {
		c.add(Note, "Reclaim policy of StorageClass "+name, cause+", so each deleted cluster leaves its disks, "+
			"with the pull secret and the job's data; set template.storageClassName to a class with "+wanted,
			"kubectl get storageclasses")
	}
}

// retention returns why a class keeps the data of deleted volumes, and the setting that deletes it. Both are empty if
// it keeps none. The parameters are those of csi-driver-nfs, which ignores the case of onDelete and its values,
// and of nfs-subdir-external-provisioner, which archives unless a parameter says otherwise.
func retention(class *storagev1.StorageClass) (cause, wanted string) {
	if ptr.Deref(class.ReclaimPolicy, "") == corev1.PersistentVolumeReclaimRetain {
		return "it is Retain", "the policy Delete"
	}
	const deletes = "the parameter onDelete: delete"
	for key, value := range class.Parameters {
		keeps := strings.EqualFold(value, "retain") || strings.EqualFold(value, "archive")
		if keeps && strings.EqualFold(key, "onDelete") {
			return "its parameter " + key + " is " + value, deletes
		}
	}
	archive, set := class.Parameters["archiveOnDelete"]
	archives, _ := strconv.ParseBool(archive)
	switch {
	case class.Parameters["onDelete"] == "delete":
	case archives:
		return "its parameter archiveOnDelete is " + archive, deletes
	case !set && strings.Contains(class.Provisioner, "nfs-subdir-external-provisioner"):
		return "its provisioner archives volumes by default", deletes
	}
	return "", ""
}
