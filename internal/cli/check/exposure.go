package check

import (
	"context"
	"fmt"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"opdev.io/guestcluster/internal/base/topology"
	"opdev.io/guestcluster/internal/cli/kubeapi"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
)

var (
	routes             = schema.GroupVersionResource{Group: "route.openshift.io", Version: "v1", Resource: "routes"}
	ingressConfigs     = schema.GroupVersionResource{Group: "config.openshift.io", Version: "v1", Resource: "ingresses"}
	ingressControllers = schema.GroupVersionResource{Group: "operator.openshift.io", Version: "v1", Resource: "ingresscontrollers"}
)

// ingress is OpenShift's ingress configuration or an IngressController.
type ingress struct {
	Spec struct {
		Domain         string
		RouteAdmission struct{ WildcardPolicy string }
	}
}

func (c *checker) exposure(ctx context.Context, spec v1alpha1.ClusterPoolSpec) {
	t, hosted := spec.Template, spec.Type == v1alpha1.TypeHCP
	withoutRoutes := plan.Exposure(spec.Type, &t, false)
	needed := withoutRoutes == v1alpha1.ExposureRoute
	if !needed && t.Exposure != nil {
		c.serviceExposure(spec, "Exposure", withoutRoutes, "")
		return
	}
	if byDefault := plan.Exposure(spec.Type, &t, true); byDefault != v1alpha1.ExposureRoute {
		c.serviceExposure(spec, "Default exposure", byDefault, ", because the clusters accept public credentials")
		return
	}
	err := c.served(ctx, routes)
	if !needed && apierrors.IsNotFound(err) {
		c.serviceExposure(spec, "Default exposure", withoutRoutes, ", because Routes are not served")
		return
	}
	if !c.require("Route API", true, err, "it is not served; type hcp, appsRoutes and exposure Route need OpenShift or its router", "") {
		return
	}
	c.ingressDomain(ctx)
	if hosted || t.AppsRoutes == v1alpha1.AppsRoutesAll {
		c.wildcardRoutes(ctx)
	}
	if problem := openToAll(spec, v1alpha1.ExposureRoute); problem != "" {
		c.add(Warn, "Source ranges", problem, fmt.Sprintf(
			`kubectl patch clusterpool POOL -n %s --type=merge -p '{"spec":{"template":{"allowedSourceRanges":["CIDR"]}}}'`, c.Namespace))
	}
}

func (c *checker) serviceExposure(spec v1alpha1.ClusterPoolSpec, name string, exposure v1alpha1.ExposureType, why string) {
	switch conflict := plan.ExposureConflict(exposure, &spec.Template); {
	case conflict != "":
		c.add(Fail, name, conflict, "")
	case openToAll(spec, exposure) != "":
		c.add(Warn, name, openToAll(spec, exposure), "")
	default:
		c.add(Pass, name, string(exposure)+why, "")
	}
}

// openToAll is empty unless any address can use public credentials on the clusters.
func openToAll(spec v1alpha1.ClusterPoolSpec, exposure v1alpha1.ExposureType) string {
	if problem := topology.OpenToAll(exposure, &spec.Template, nil); problem != "" && topology.Of(spec.Type).PublicCredentials {
		return topology.PublicCredentialsWarning + problem
	}
	return ""
}

// apiRestricted adds what only the controller knows: its own source ranges, and older instances.
func (c *checker) apiRestricted(pool v1alpha1.ClusterPool) {
	restricted := meta.FindStatusCondition(pool.Status.Conditions, v1alpha1.ConditionAPIRestricted)
	if restricted == nil || restricted.Status != metav1.ConditionFalse {
		return
	}
	if !slices.ContainsFunc(c.Checks, func(r Result) bool { return r.Message == restricted.Message }) {
		c.add(Warn, "API access of "+pool.Name, restricted.Message, "")
	}
}

func (c *checker) wildcardRoutes(ctx context.Context) {
	const name, namespace = "Wildcard Routes", "openshift-ingress-operator"
	router, err := kubeapi.Get[ingress](ctx, c.client, ingressControllers, namespace, "default")
	if err != nil { // another router may admit them
		c.add(Unknown, name, err.Error(), "")
		return
	}
	c.require(name, router.Spec.RouteAdmission.WildcardPolicy == "WildcardsAllowed", nil, "the default router rejects them; the fix affects all its users",
		"kubectl patch ingresscontroller default -n "+namespace+` --type=merge -p '{"spec":{"routeAdmission":{"wildcardPolicy":"WildcardsAllowed"}}}'`)
}
