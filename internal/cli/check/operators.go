package check

import (
	"context"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"opdev.io/guestcluster/internal/base/shellword"
	"opdev.io/guestcluster/internal/base/topology"
	"opdev.io/guestcluster/internal/cli/kubeapi"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// installation is a KubeVirt or a CDI, on which its operator reports the state of all components.
type installation struct {
	Status struct{ Conditions []metav1.Condition }
}

// operatorAvailable accepts any available object, because the operators ignore all but one.
func (c *checker) operatorAvailable(ctx context.Context, kind string, resource schema.GroupVersionResource) {
	list, err := kubeapi.List[installation](ctx, c.client, resource, "", "")
	available := slices.ContainsFunc(list.Items, func(i installation) bool {
		return meta.IsStatusConditionTrue(i.Status.Conditions, topology.ConditionAvailable)
	})
	problem, fix := "there is no "+kind+" object, only the CRDs; install OpenShift Virtualization with its HyperConverged object, or KubeVirt and CDI", ""
	if len(list.Items) > 0 {
		problem, fix = "the "+kind+" object "+list.Items[0].problem(), "kubectl describe "+resource.GroupResource().String()+" --all-namespaces"
	}
	c.require(kind+" operator", available, err, problem, fix)
}

func (i installation) problem() string {
	if meta.FindStatusCondition(i.Status.Conditions, topology.ConditionAvailable) == nil {
		return "has no condition Available; check that its operator is running"
	}
	for _, kind := range []string{topology.ConditionAvailable, "Degraded", "Progressing"} {
		if c := meta.FindStatusCondition(i.Status.Conditions, kind); c != nil && c.Message != "" {
			return "is not Available: " + v1alpha1.Truncate(c.Message, 300)
		}
	}
	return "is not Available"
}

func (c *checker) hyperShiftOperator(ctx context.Context) {
	operator, err := c.findHyperShift(ctx)
	problem, fix := "there is no Deployment operator, only the CRDs; install "+topology.Of(v1alpha1.TypeHCP).Operator, ""
	if err == nil {
		problem, fix = "its Deployment has no available replica; its pods show why", "kubectl describe pods -n "+shellword.Printable(operator.Namespace)
	}
	c.require("HyperShift operator", operator.Status.AvailableReplicas > 0, err, problem, fix)
	if err == nil {
		c.providerImage(ctx, operator)
	}
}

// findHyperShift follows cmd/install of openshift/hypershift, whose namespace is only a default.
func (c *checker) findHyperShift(ctx context.Context) (*appsv1.Deployment, error) {
	const name = "operator"
	deployments := appsv1.SchemeGroupVersion.WithResource("deployments")
	usual, err := kubeapi.Get[appsv1.Deployment](ctx, c.client, deployments, "hypershift", name)
	if !apierrors.IsNotFound(err) {
		return usual, err
	}
	request := kubeapi.Request(c.client, deployments, "").Param("fieldSelector", "metadata.name="+name)
	others, listErr := kubeapi.Decode[appsv1.DeploymentList](ctx, request, "list deployments in the cluster")
	if listErr != nil {
		return usual, listErr
	}
	for _, other := range others.Items {
		if other.Spec.Template.Labels["hypershift.openshift.io/operator-component"] == name {
			return &other, nil
		}
	}
	return usual, err
}
