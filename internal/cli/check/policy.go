package check

import (
	"cmp"
	"context"
	"slices"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"opdev.io/guestcluster/internal/cli/kubeapi"
)

const (
	claimsPolicy     = "guestcluster-claims"
	claimsPolicyFile = "admission-policy.yaml"
)

var (
	admissionPolicies = admissionv1.SchemeGroupVersion.WithResource("validatingadmissionpolicies")
	admissionBindings = admissionv1.SchemeGroupVersion.WithResource("validatingadmissionpolicybindings")
)

// admissionPolicy reports whether the policy that reserves claims for the controller is in force.
func (c *checker) admissionPolicy(ctx context.Context) {
	const name, effect = "Admission policy", ", so whoever may update instances or Hosts can change their claims"
	if err := c.served(ctx, admissionPolicies, admissionBindings); err != nil {
		c.recommend(name, false, err, "it needs Kubernetes 1.30 or newer"+effect, "")
		return
	}
	policyErr := c.exists(ctx, admissionPolicies, "", claimsPolicy)
	binding, bindingErr := kubeapi.Get[admissionv1.ValidatingAdmissionPolicyBinding](ctx, c.client, admissionBindings, "", claimsPolicy)
	problem, fix := bindingProblem(binding.Spec), "kubectl replace -f "+claimsPolicyFile
	switch {
	case apierrors.IsNotFound(policyErr):
		problem, fix = "it is not installed", "kubectl apply -f "+claimsPolicyFile
	case apierrors.IsNotFound(bindingErr):
		problem, fix = "its binding is missing", "kubectl apply -f "+claimsPolicyFile
	}
	c.recommend(name, problem == "", cmp.Or(policyErr, bindingErr), problem+effect, fix)
}

func bindingProblem(spec admissionv1.ValidatingAdmissionPolicyBindingSpec) string {
	switch {
	case spec.PolicyName != claimsPolicy:
		return "its binding names another policy"
	case !slices.Contains(spec.ValidationActions, admissionv1.Deny):
		return "its binding lacks the action Deny"
	case spec.MatchResources != nil:
		return "its binding is limited by matchResources"
	}
	return ""
}
