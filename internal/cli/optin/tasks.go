package optin

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/yaml"

	"opdev.io/guestcluster/internal/cli/kubeapi"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
)

// The ConfigMap that hack/update-lessee-tasks.sh generates.
const (
	tasksConfigMap   = "guestcluster-lessee-tasks"
	imageKey         = "image"
	imagePlaceholder = "STEP_IMAGE"
)

// Catalog holds the Tasks for CI of the installed release, which may differ from the plugin's.
type Catalog struct {
	Image string
	Tasks []*unstructured.Unstructured
}

// ReadCatalog reads the Tasks that were installed with the controller.
func ReadCatalog(ctx context.Context, client rest.Interface) (Catalog, error) {
	source, err := kubeapi.Get[corev1.ConfigMap](ctx, client, kubeapi.ConfigMaps, guestcluster.SystemNamespace, tasksConfigMap)
	if err != nil {
		return Catalog{}, fmt.Errorf("%w; it holds the Tasks for CI: upgrade or reinstall Guestcluster", err)
	}
	return parseCatalog(source.Data)
}

func parseCatalog(data map[string]string) (Catalog, error) {
	catalog := Catalog{Image: data[imageKey]}
	if catalog.Image == "" || strings.HasPrefix(catalog.Image, "ko://") {
		return Catalog{}, fmt.Errorf("ConfigMap %s names no built image: apply config/ with ko, not kubectl", tasksConfigMap)
	}
	for _, key := range slices.Sorted(maps.Keys(data)) {
		if !strings.HasSuffix(key, ".yaml") {
			continue
		}
		task := &unstructured.Unstructured{}
		err := yaml.Unmarshal([]byte(strings.ReplaceAll(data[key], imagePlaceholder, catalog.Image)), task)
		if err != nil || task.GetKind() != "Task" {
			return Catalog{}, fmt.Errorf("key %s of ConfigMap %s is not a Task: reinstall Guestcluster", key, tasksConfigMap)
		}
		catalog.Tasks = append(catalog.Tasks, task)
	}
	return catalog, nil
}
