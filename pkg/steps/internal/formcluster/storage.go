package formcluster

import (
	"context"
	_ "embed"
	"errors"
	"strings"

	"opdev.io/guestcluster/internal/base/manifest"
	"opdev.io/guestcluster/internal/bootstrap"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/internal/sshhost"
)

// volumesDir is in the work directory, which every reset deletes.
const volumesDir = sshhost.WorkDir + "/volumes"

//go:embed manifests/local-path.yaml
var localPathManifest string

var storagePods = podGroup{"app=local-path-provisioner", "metadata.namespace=local-path-storage"}

// addStorage puts the provisioner before the template's manifests, which may change it.
func (p *provisioner) addStorage() error {
	if p.job.Template.Storage != v1alpha1.StorageLocalPath {
		return nil
	}
	objects, err := manifest.Parse(map[string]string{"local-path.yaml": strings.ReplaceAll(localPathManifest, "VOLUMES_DIR", volumesDir)})
	p.manifests = append(objects, p.manifests...)
	return err
}

// waitForStorage finds a provisioner whose image the hosts cannot pull.
func (p *provisioner) waitForStorage(ctx context.Context) error {
	if p.job.Template.Storage != v1alpha1.StorageLocalPath {
		return nil
	}
	return p.pollForPods(ctx, []podGroup{storagePods}, func(ctx context.Context) error {
		d, err := bootstrap.Read[deployment](ctx, p.api.get("/apis/apps/v1/namespaces/local-path-storage/deployments/local-path-provisioner"))
		if err == nil && d.Status.ReadyReplicas < min(1, d.Spec.Replicas) {
			return errors.New("the provisioner of template.host.storage is not ready")
		}
		return err
	})
}
