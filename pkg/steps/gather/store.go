package gather

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/rest"

	"opdev.io/guestcluster/pkg/steps/kube"
	"opdev.io/guestcluster/pkg/steps/step"
	"opdev.io/guestcluster/pkg/steps/virt"
)

// store writes the instance's ConfigMap.
type store struct {
	owner kube.Owner
	name  string
	maps  *kube.Objects[corev1.ConfigMap]
}

func newStore(config *rest.Config, o *Options) (*store, error) {
	maps, err := kube.NewObjects[corev1.ConfigMap](config, corev1.SchemeGroupVersion.WithResource("configmaps"), o.Owner.Namespace)
	return &store{o.Owner, o.ConfigMap, maps}, err
}

// save fills what the controller made, or replaces what an earlier attempt
// gathered. Only who runs the step by hand may have the right to make it.
func (s *store) save(ctx context.Context, data map[string]string) error {
	seen, err := s.maps.Get(ctx, s.name)
	if apierrors.IsNotFound(err) {
		_, err = s.maps.Create(ctx, &corev1.ConfigMap{
			APIVersion: "v1", Kind: "ConfigMap",
			ObjectMeta: s.owner.Meta(s.name), Data: data,
		})
		return kube.Classify("create ConfigMap "+s.name, err, virt.Hint)
	}
	if err != nil {
		return kube.Classify("read ConfigMap "+s.name, err, virt.Hint)
	}
	if !s.owner.Owns(seen) {
		return step.UserError("ConfigMap %s is not owned by ClusterInstance %s and was not written", s.name, s.owner.Name)
	}
	patch, err := kube.Guarded(seen.UID, seen.ResourceVersion, map[string]any{"data": data})
	if err != nil {
		return err
	}
	_, err = s.maps.Patch(ctx, s.name, patch)
	return kube.Classify("write ConfigMap "+s.name, err, virt.Hint)
}
