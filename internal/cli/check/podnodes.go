package check

import (
	"context"
	"slices"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"opdev.io/guestcluster/internal/base/topology"
	"opdev.io/guestcluster/internal/cli/kubeapi"
	"opdev.io/guestcluster/internal/cli/optin"
	"opdev.io/guestcluster/internal/host/podnode"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

var constraints = schema.GroupVersionResource{Group: "security.openshift.io", Version: "v1", Resource: "securitycontextconstraints"}

// podNodes checks that type pod is enabled in the namespace.
func (c *checker) podNodes(ctx context.Context, use usage) {
	const name = "Type pod enabled"
	if slices.ContainsFunc(c.Checks, func(r Result) bool { return r.Name == name }) {
		return
	}
	fix := "kubectl guestcluster init --pools " + c.Namespace + " --type pod"
	c.require(name, c.namespace.Labels[guestcluster.PodNodesLabel] == "true", c.namespaceErr,
		"the label "+guestcluster.PodNodesLabel+"=true is missing; "+optin.PodNodesWarning, fix)

	const security = "Pod Security for node pods"
	if level, set := c.namespace.Labels[topology.PodSecurityLabel]; set {
		c.require(security, level == topology.PodSecurityPrivileged, nil, "the namespace enforces level "+level+", which refuses privileged pods", fix)
	} else {
		c.recommend(security, false, c.namespaceErr, "the namespace sets no level, and the cluster's default may refuse privileged pods", fix)
	}

	exec := c.to("create", kubeapi.Pods)
	exec.Subresource = "exec"
	allowed, err := c.controllerCan(ctx, c.to("create", kubeapi.Pods), c.to("delete", kubeapi.Pods), exec)
	c.require("Controller permissions for node pods", allowed, err, "it cannot create and use pods here", fix)

	account := guestcluster.NodeServiceAccount
	c.require("ServiceAccount "+account, true, c.exists(ctx, kubeapi.ServiceAccounts, c.Namespace, account), "it does not exist", fix)
	if c.served(ctx, constraints) == nil {
		privileged := c.to("use", constraints)
		privileged.Name = "privileged"
		allowed, err := c.accountCan(ctx, c.Namespace, account, privileged)
		c.recommend("SCC for node pods", allowed, err, "ServiceAccount "+account+" cannot use the SCC privileged", fix)
	}
	if len(use.inventories) > 0 || slices.ContainsFunc(use.specs, func(s v1alpha1.ClusterPoolSpec) bool { return s.Type != v1alpha1.TypePod }) {
		c.add(Warn, "Other pools apart from node pods", "this namespace also has inventories or pools of another type: their editors and Pipelines are root on the management cluster's nodes too; give type pod its own namespace", "")
	}
}

// enforcedPolicies notes what the guests' NetworkPolicies can do to the machines of OpenShift.
func (c *checker) enforcedPolicies(ctx context.Context, template *v1alpha1.PodTemplate) {
	enforces := template != nil && template.NetworkPolicies == v1alpha1.NetworkPoliciesEnforce
	if enforces && c.served(ctx, constraints) == nil {
		c.add(Note, "NetworkPolicies in guests", podnode.EnforcementNote, "")
	}
}
