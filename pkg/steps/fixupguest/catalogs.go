package fixupguest

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/base/hostedcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

type operatorHubSpec struct {
	DisableAllDefaultSources bool `json:"disableAllDefaultSources"`
	// Sources would enable single catalogs again, as the configuration of OKD does.
	Sources []struct{} `json:"sources"`
}

// setCatalogs disables the default CatalogSources if the template asks for that.
func (f *fixup) setCatalogs(ctx context.Context) error {
	wanted, err := os.ReadFile(filepath.Join(f.IdentityDir, hostedcluster.CatalogsKey))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil || v1alpha1.Catalogs(wanted) != v1alpha1.CatalogsNone {
		return err
	}
	kind := metav1.TypeMeta{APIVersion: "config.openshift.io/v1", Kind: "OperatorHub"}
	spec := operatorHubSpec{DisableAllDefaultSources: true}
	return setSpec(ctx, f, "/apis/config.openshift.io/v1/operatorhubs", "cluster", kind, spec)
}
