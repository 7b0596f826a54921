package plan

import (
	"fmt"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// Exposure returns how the API of a template's clusters is served.
func Exposure(t *v1alpha1.ClusterTemplate) v1alpha1.ExposureType {
	if t.Exposure == nil {
		return v1alpha1.ExposureRoute
	}
	return t.Exposure.Type
}

func exposureProblem(t *v1alpha1.ClusterTemplate) string {
	switch exposure := Exposure(t); {
	case exposure == v1alpha1.ExposureRoute:
	case exposure != v1alpha1.ExposureExternal:
		return fmt.Sprintf("template.exposure.type %s is not supported by this controller: use Route, or External for type custom", exposure)
	case len(t.AllowedSourceRanges) > 0:
		return "template.allowedSourceRanges has no effect with exposure External: remove it, and restrict access in the provisioning Pipeline"
	}
	return ""
}
