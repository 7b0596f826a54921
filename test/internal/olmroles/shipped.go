package olmroles

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	rbacv1 "k8s.io/api/rbac/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"sigs.k8s.io/yaml"
)

// Shipped returns the roles for the CRDs of the repository at root. The OLM bundle owns them all.
func Shipped(root string) ([]rbacv1.ClusterRole, error) {
	files, err := filepath.Glob(filepath.Join(root, "config", "300-*.yaml"))
	if err != nil || len(files) == 0 {
		return nil, errors.Join(fmt.Errorf("no CRDs below %s", root), err)
	}
	crds := make([]apiextensionsv1.CustomResourceDefinition, len(files))
	for i, file := range files {
		text, err := os.ReadFile(file)
		if err := errors.Join(err, yaml.Unmarshal(text, &crds[i])); err != nil {
			return nil, fmt.Errorf("read %s: %w", file, err)
		}
	}
	return For(crds), nil
}
