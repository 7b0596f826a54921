package check

import (
	"cmp"
	"context"
	"slices"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"opdev.io/guestcluster/internal/cli/kubeapi"
)

const policyFile = "admission-policy.yaml"

// shippedPolicy is a policy of policyFile, with a binding of the same name.
type shippedPolicy struct {
	check, name string
	// effect follows the reason why the policy is not in force.
	effect string
	// action is what the binding needs. Deny also serves in place of Warn.
	action admissionv1.ValidationAction
}

var shippedPolicies = []shippedPolicy{
	{"Admission policy", "guestcluster-claims", ", so whoever may update instances or Hosts can change their claims", admissionv1.Deny},
	{"Deletion policy", "guestcluster-deletion", ", so deleting Guestcluster's manifests also deletes all leases, bundles and hosts", admissionv1.Deny},
}

// notedPolicies are newer than some installations that pass --strict, so a problem with one is only a note.
var notedPolicies = []shippedPolicy{
	{"Policy for open pools", "guestcluster-open-pools",
		", so an edit can open a pool to every namespace without a warning", admissionv1.Warn},
	{"Namespace policy for hosts", "guestcluster-namespace-hosts",
		", so deleting a namespace leaves Kubernetes running on its hosts", admissionv1.Deny},
	{"Namespace policy for instances", "guestcluster-namespace-instances",
		", so deleting a namespace leaves the external clusters of its instances running", admissionv1.Deny},
	{"Namespace policy for pools", "guestcluster-namespace-pools",
		", so deleting a namespace can leave the external clusters of its pools running", admissionv1.Deny},
}

var (
	admissionPolicies = admissionv1.SchemeGroupVersion.WithResource("validatingadmissionpolicies")
	admissionBindings = admissionv1.SchemeGroupVersion.WithResource("validatingadmissionpolicybindings")
)

// admissionPolicy reports whether each shipped policy is in force.
func (c *checker) admissionPolicy(ctx context.Context) {
	err := c.served(ctx, admissionPolicies, admissionBindings)
	c.policiesInForce(ctx, shippedPolicies, err)
	c.asNotes(func() { c.policiesInForce(ctx, notedPolicies, err) })
}

// policiesInForce takes the error of looking up the API of policies.
func (c *checker) policiesInForce(ctx context.Context, policies []shippedPolicy, err error) {
	for _, policy := range policies {
		if err != nil {
			c.recommend(policy.check, false, err, "it needs Kubernetes 1.30 or newer"+policy.effect, "")
		} else {
			c.policyInForce(ctx, policy)
		}
	}
}

func (c *checker) policyInForce(ctx context.Context, policy shippedPolicy) {
	policyErr := c.exists(ctx, admissionPolicies, "", policy.name)
	binding, bindingErr := kubeapi.Get[admissionv1.ValidatingAdmissionPolicyBinding](ctx, c.client, admissionBindings, "", policy.name)
	problem, fix := bindingProblem(binding.Spec, policy), bindingFix(binding.Spec, policy)
	switch {
	case apierrors.IsNotFound(policyErr):
		problem, fix = "it is not installed", "kubectl apply -f "+policyFile
	case apierrors.IsNotFound(bindingErr):
		problem, fix = "its binding is missing", "kubectl apply -f "+policyFile
	}
	c.recommend(policy.check, problem == "", cmp.Or(policyErr, bindingErr), problem+policy.effect, fix)
}

// bindingFix changes only the fields that bindingProblem reads. The API server refuses Warn beside Deny.
func bindingFix(spec admissionv1.ValidatingAdmissionPolicyBindingSpec, policy shippedPolicy) string {
	actions := `"` + string(policy.action) + `"`
	if slices.Contains(spec.ValidationActions, admissionv1.Audit) {
		actions += `,"Audit"`
	}
	return "kubectl patch validatingadmissionpolicybinding " + policy.name + " --type=merge -p " +
		`'{"spec":{"policyName":"` + policy.name + `","validationActions":[` + actions + `],"matchResources":null}}'`
}

func bindingProblem(spec admissionv1.ValidatingAdmissionPolicyBindingSpec, policy shippedPolicy) string {
	switch {
	case spec.PolicyName != policy.name:
		return "its binding names another policy"
	case !slices.Contains(spec.ValidationActions, policy.action) && !slices.Contains(spec.ValidationActions, admissionv1.Deny):
		return "its binding lacks the action " + string(policy.action)
	case spec.MatchResources != nil:
		return "its binding is limited by matchResources"
	}
	return ""
}
