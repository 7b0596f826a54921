package plan

import (
	"cmp"
	"fmt"
	"slices"

	"opdev.io/guestcluster/internal/base/topology"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// APIRestricted is the condition of that name for a pool whose new instances get an exposure. Older instances
// count too, because each keeps its exposure and source ranges. The controller adds alwaysAllowed to those ranges.
func APIRestricted(pool *v1alpha1.ClusterPool, exposure v1alpha1.ExposureType, instances []*v1alpha1.ClusterInstance, alwaysAllowed []string) v1alpha1.Verdict {
	exposed := func(message string) v1alpha1.Verdict {
		return v1alpha1.Verdict{Reason: v1alpha1.ReasonPublicCredentialsExposed, Message: topology.PublicCredentialsWarning + message}
	}
	if problem := topology.OpenToAll(exposure, &pool.Spec.Template, alwaysAllowed); problem != "" {
		return exposed(problem)
	}
	var open []string
	for _, i := range instances {
		member := i.Spec.PoolRef != nil && i.Spec.PoolRef.UID == pool.UID
		published := i.Status.APIEndpoint != "" && i.DeletionTimestamp == nil
		if member && published && topology.OpenToAll(cmp.Or(i.Status.Exposure, v1alpha1.ExposureRoute), &i.Spec.Template, alwaysAllowed) != "" {
			open = append(open, i.Name)
		}
	}
	if len(open) > 0 {
		return exposed(fmt.Sprintf("instance %s admits every address until it is released or replaced", slices.Min(open)))
	}
	clients := "template.allowedSourceRanges"
	switch exposure {
	case v1alpha1.ExposureClusterIP:
		clients = "the pods of the management cluster"
	case v1alpha1.ExposureLoadBalancer:
		clients += " and the pods of the management cluster"
	}
	return v1alpha1.Verdict{OK: true, Reason: v1alpha1.ReasonAccessLimited, Message: "access to the API is limited to " + clients}
}
