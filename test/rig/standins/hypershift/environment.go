package hypershift

import (
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/version"

	"opdev.io/guestcluster/test/rig/standins/faults"
	"opdev.io/guestcluster/test/rig/standins/objects"
)

// The errors of HyperShift 4.22, each with its source.
const (
	// HO hostedcluster/internal/platform/kubevirt/kubevirt.go, CAPIProviderDeploymentSpec.
	noProviderImage = "failed to reconcile capi provider: kubevirt CAPI provider image not specified by environment " +
		"variable IMAGE_KUBEVIRT_CAPI_PROVIDER or annotation hypershift.openshift.io/capi-provider-kubevirt-image"
	// support/backwardcompat/backwardcompat.go.
	secondRelease = "quay.io/openshift-release-dev/ocp-release@" +
		"sha256:7f183e9b5610a2c9f9aabfd5906b418adfbe659f441b019933426a19bf6a5962"
	noSecondRelease = "failed to reconcile capi manager: error getting backwards compatible image for cluster-capi-controllers:" +
		secondRelease + ": failed to extract release metadata: failed to obtain root manifest for " + secondRelease +
		": failed to get the manifest of " + secondRelease + ": manifest unknown"
	// HO hostedcluster/hostedcluster_controller.go, validateKubevirtConfig.
	kubeVirtOutage = "unable to validate OpenShift Virtualization version due to connection error: " +
		"the server is currently unable to handle the request"
	// HO hostedcluster/hostedcluster_controller.go, reconcileKubevirtPlatformDefaultSettings.
	routeCollision = "unable to create a temporary route to detect kubevirt platform base domain: already exists"
	// CPO hostedcontrolplane_controller.go, controlPlaneComponentsAvailable.
	waitingForComponents = "Waiting for components to be available: "
)

// earlyError is an error with which the operator returns before it sets any condition, or empty.
func (f clusterFacts) earlyError() string {
	switch {
	case f.faults.Has(faults.RouteCollision):
		return routeCollision
	case f.faults.Has(faults.UnreadableRelease):
		return "failed to get controlPlaneOperatorImage: " + f.faults[faults.UnreadableRelease]
	}
	return ""
}

// environment returns the conditions by which a fault of the management cluster shows.
func (f clusterFacts) environment(now metav1.Time) []objects.Condition {
	failed := func(kind, reason, message string) objects.Condition {
		return finding{kind: kind, problem: message, reason: reason}.condition(f.cluster.Generation)
	}
	reconcileError := func(message string) objects.Condition {
		return failed("ReconciliationSucceeded", "ReconciliationError", message)
	}
	unavailable := func(components string) objects.Condition {
		return failed("Available", "ComponentsNotAvailable", waitingForComponents+components)
	}
	spec := f.cluster.Spec
	hasCatalogs := spec.CatalogPlacement != "guest" && !spec.Configuration.OperatorHub.DisableAllDefaultSources
	hasBalancer := spec.published(apiServer).Strategy.Type == "LoadBalancer"
	switch {
	case f.faults.Has(faults.KubeVirtOutage):
		return []objects.Condition{
			failed("ValidConfiguration", "InvalidConfiguration", kubeVirtOutage),
			reconcileError("configuration is invalid: " + kubeVirtOutage),
		}
	case f.faults.Has(faults.WrongPullSecret):
		return append(withoutControlPlaneStatus(),
			failed("Available", "WaitingForAvailable", "Waiting for hosted control plane to be healthy"))
	case f.faults.Has(faults.NoProviderImage):
		return []objects.Condition{reconcileError(noProviderImage)}
	case f.faults.Has(faults.NoSecondRelease) && needsSecondRelease(spec.Release.Image):
		return []objects.Condition{reconcileError(noSecondRelease), unavailable("cluster-api")}
	case !f.api:
		return nil
	case f.faults.Has(faults.UnreachableBalancer) && hasBalancer:
		// CPO hostedcontrolplane_controller.go, healthCheckKASEndpoint.
		return []objects.Condition{failed("Available", "KASLoadBalancerNotReachable",
			`health check to APIServer endpoint 192.0.2.1 failed: Get "https://192.0.2.1:6443/healthz?verbose": `+
				"dial tcp 192.0.2.1:6443: connect: no route to host")}
	case f.faults.Has(faults.NoCatalogs) && hasCatalogs:
		// The operator lists its components from a cache, whose order changes.
		names := []string{"certified-operators-catalog", "community-operators-catalog", "redhat-operators-catalog"}
		first := now.Minute() % len(names)
		return []objects.Condition{unavailable(strings.Join(slices.Concat(names[first:], names[:first]), ", "))}
	}
	return nil
}

// withoutControlPlaneStatus follows HO hostedcluster/hostedcluster_controller.go, reconcile, which copies these
// conditions from the HostedControlPlane.
func withoutControlPlaneStatus() (conditions []objects.Condition) {
	for _, kind := range []string{"InfrastructureReady", "EtcdAvailable", "KubeAPIServerAvailable"} {
		conditions = append(conditions, objects.Condition{
			Type: kind, Status: metav1.ConditionUnknown, Reason: "StatusUnknown", Message: "Condition not found in the HCP",
		})
	}
	return conditions
}

func needsSecondRelease(image string) bool {
	v, err := version.ParseGeneric(versionOf(image))
	return err == nil && v.AtLeast(version.MajorMinor(4, 21))
}

// lacksProvider reports whether the operator could not deploy the provider that creates a cluster's machines.
func lacksProvider(cluster *hostedCluster) bool {
	c := objects.Find(cluster.Status.Conditions, "ReconciliationSucceeded")
	return c != nil && strings.Contains(c.Message, noProviderImage)
}

// override replaces conditions, and keeps the time of one whose recorded status is the same.
func override(conditions, recorded, by []objects.Condition, now metav1.Time) []objects.Condition {
	for _, c := range by {
		conditions = objects.Set(conditions, c, now)
		*objects.Find(conditions, c.Type) = *objects.Find(objects.Set(slices.Clone(recorded), c, now), c.Type)
	}
	return conditions
}
