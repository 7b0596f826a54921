package check

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/version"
	"k8s.io/utils/ptr"

	"opdev.io/guestcluster/internal/base/shellword"
	"opdev.io/guestcluster/internal/cli/kubeapi"
)

const providerVariable = "IMAGE_KUBEVIRT_CAPI_PROVIDER"

// providerImage checks that HyperShift's operator knows the image of KubeVirt's Cluster API provider, which creates
// the nodes. From 4.22 on, the operator has no default for it.
func (c *checker) providerImage(ctx context.Context, operator *appsv1.Deployment) {
	const name = "Cluster API provider"
	isSet := slices.ContainsFunc(operator.Spec.Template.Spec.Containers, setsProviderImage)
	problem := "HyperShift's operator has no image in " + providerVariable + ", without which 4.22 and later create no " +
		"node; set it to the image cluster-api-provider-kubevirt, as docs/pools/hcp.md describes"
	fix := fmt.Sprintf("kubectl set env deployment/operator -n %s --containers=operator %s=IMAGE",
		shellword.Printable(operator.Namespace), providerVariable)
	newest := c.newestSupported(ctx, operator.Namespace)
	switch {
	case isSet && !rolledOut(operator):
		c.add(Warn, name, "the image is set, but the rollout of HyperShift's operator is not complete; create no pool before it is",
			"kubectl rollout status deployment/operator -n "+shellword.Printable(operator.Namespace))
	case newest == nil:
		c.recommend(name, isSet, nil, problem, fix)
	default:
		c.require(name, isSet || newest.LessThan(version.MajorMinor(4, 22)), nil, problem, fix)
	}
}

// newestSupported returns the newest OpenShift of the operator that runs, which is its own version, or nil.
// The installer's annotation would not do: every installer deploys the image tag latest by default.
func (c *checker) newestSupported(ctx context.Context, namespace string) (newest *version.Version) {
	const name = "supported-versions"
	config, _ := kubeapi.Get[corev1.ConfigMap](ctx, c.client, kubeapi.ConfigMaps, namespace, name)
	var supported struct{ Versions []string }
	_ = json.Unmarshal([]byte(config.Data[name]), &supported) // a list that cannot be read is empty
	for _, text := range supported.Versions {
		v, err := version.ParseGeneric(text)
		isNewer := err == nil && (newest == nil || newest.LessThan(v))
		if isNewer {
			newest = v
		}
	}
	return newest
}

// rolledOut is the test of kubectl rollout status.
func rolledOut(d *appsv1.Deployment) bool {
	s := d.Status
	updated := s.UpdatedReplicas >= max(ptr.Deref(d.Spec.Replicas, 1), s.Replicas)
	available := s.AvailableReplicas >= s.UpdatedReplicas
	current := s.ObservedGeneration >= d.Generation
	return current && updated && available
}

func setsProviderImage(container corev1.Container) bool {
	return slices.ContainsFunc(container.Env, func(e corev1.EnvVar) bool {
		// An image has a registry, and the placeholder of the printed command has none.
		hasValue := strings.Contains(e.Value, "/") || e.ValueFrom != nil
		return e.Name == providerVariable && hasValue
	})
}
