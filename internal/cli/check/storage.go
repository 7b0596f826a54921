package check

import (
	"context"

	"opdev.io/guestcluster/internal/cli/kubeapi"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// effectiveDiskClass is diskClass, or else the default. It is empty if there is no default.
func (c *checker) effectiveDiskClass(ctx context.Context, spec v1alpha1.ClusterPoolSpec) (string, error) {
	class := c.diskClass(ctx, spec)
	if class != "" {
		return class, nil
	}
	return c.defaultDiskClass(ctx)
}

// accessModes requires that CDI knows an access mode for the disks of a NodePool, which names none.
// A StorageProfile that is missing or cannot be read is not reported.
func (c *checker) accessModes(ctx context.Context, spec v1alpha1.ClusterPoolSpec) {
	type storageProfile struct {
		Status struct{ ClaimPropertySets []struct{} }
	}
	class, _ := c.effectiveDiskClass(ctx, spec)
	profile, err := kubeapi.Get[storageProfile](ctx, c.client, storageProfiles, "", class)
	if class == "" || err != nil {
		return
	}
	c.require("StorageProfile "+class, len(profile.Status.ClaimPropertySets) > 0, nil,
		"it has no claimPropertySets, so CDI refuses the disks of hosted nodes; "+
			"set those that the storage supports, or choose another template.storageClassName",
		"kubectl patch storageprofile "+class+
			` --type=merge -p '{"spec":{"claimPropertySets":[{"accessModes":["ReadWriteOnce"],"volumeMode":"Filesystem"}]}}'`)
}
