package provisionhost

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/manifest"
	"opdev.io/guestcluster/pkg/steps/step"
)

// applyManifests applies the objects in order, then retries those that wait
// for a later one, such as their namespace, their CRD or a webhook's pods.
func (p *provisioner) applyManifests(ctx context.Context) error {
	pending := p.manifests
	return p.poll(ctx, func(ctx context.Context) (first error) {
		var failed []manifest.Object
		waiting := map[string]bool{} // a later definition of the same object must not overtake
		for _, o := range pending {
			key := path.Join(o.GroupVersionKind().GroupKind().String(), o.Namespace, o.Name)
			if !waiting[key] {
				err := p.api.applyObject(ctx, o)
				if err == nil {
					continue
				}
				err = fmt.Errorf("manifest %s: apply %s %s: %w", o.File, o.Kind, o.Name, err)
				if invalidObject(err) {
					return step.UserError("%w", err)
				}
				first, waiting[key] = cmp.Or(first, err), true
			}
			failed = append(failed, o)
		}
		pending = failed
		return first
	})
}

// invalidObject also matches text: server-side apply reports an unknown field as an internal error.
func invalidObject(err error) bool {
	return apierrors.IsInvalid(err) || apierrors.IsBadRequest(err) || strings.Contains(err.Error(), "failed to create typed patch object")
}

func (a *guestAPI) applyObject(ctx context.Context, o manifest.Object) error {
	prefix := "/api/" + o.APIVersion
	if strings.Contains(o.APIVersion, "/") {
		prefix = "/apis/" + o.APIVersion
	}
	served, err := read[metav1.APIResourceList](ctx, a.get(prefix))
	if err != nil && !apierrors.IsNotFound(err) {
		return err
	}
	for _, resource := range served.APIResources {
		if resource.Kind != o.Kind || strings.Contains(resource.Name, "/") {
			continue
		}
		if resource.Namespaced {
			prefix = path.Join(prefix, "namespaces", cmp.Or(o.Namespace, metav1.NamespaceDefault))
		}
		return a.apply(ctx, path.Join(prefix, resource.Name, o.Name), o.JSON)
	}
	return fmt.Errorf("the cluster does not serve this kind in %s; check the spelling, or add its CRD", o.APIVersion)
}
