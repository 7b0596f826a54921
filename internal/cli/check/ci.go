package check

import (
	"cmp"
	"context"
	"slices"

	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/internal/cli/kubeapi"
	"opdev.io/guestcluster/internal/cli/optin"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
)

const ciElsewhere = "kubectl guestcluster init --ci OTHER_NAMESPACE"

// ciNamespace only recommends the Tasks and their account: CI can also use CustomRuns, a bundle or the plugin.
func (c *checker) ciNamespace(ctx context.Context, use usage) {
	fix := "kubectl guestcluster init --ci " + c.Namespace
	accessFix, tasksFix, tasksWanted := fix, fix, true
	if use.unsafeForCI() {
		// The plugin can lease here without the Tasks.
		fix, accessFix, tasksWanted = ciElsewhere, "kubectl guestcluster init --pools "+c.Namespace, c.ciInstalled(ctx)
		tasksFix = ciElsewhere
	} else if c.ciInstalled(ctx) {
		tasksFix = c.updateTasksCommand()
	}
	allowed, err := c.controllerCan(ctx, c.to("create", kubeapi.Secrets), c.to("delete", kubeapi.Secrets))
	c.require("Controller permissions for leases", allowed, err, "it cannot create kubeconfig Secrets here", accessFix)

	var lease []permission
	for _, verb := range []string{"create", "get", "list", "watch", "patch"} {
		lease = append(lease, c.to(verb, kubeapi.Leases))
	}
	if tasksWanted {
		c.findRunAccount(ctx, append(lease, c.to("delete", kubeapi.Leases)), fix)
	}

	allowed, err = c.userCan(ctx, append(lease, c.to("get", kubeapi.Secrets))...)
	c.recommend("Your permissions", allowed, err, "you cannot manage leases or read their kubeconfigs here",
		"kubectl create rolebinding USER-edit --clusterrole=edit --user=USER -n "+c.Namespace)

	if tasksWanted {
		c.lesseeTasks(ctx, tasksFix)
		c.accountPullSecrets(ctx)
	}
	for _, pool := range use.leasedPools {
		c.poolAccepts(ctx, pool, use)
	}
	c.recommend("CI separate from SSH credentials", len(use.inventories) == 0, use.inventoriesErr,
		optin.SharedCredentials+"; move CI to another namespace", ciElsewhere)
	if use.nodePods {
		c.add(Warn, "CI apart from node pods", optin.SharedNodePods+"; lease from another namespace", ciElsewhere)
	}
}

// externalAccount warns of the account of ci-kubeconfig in a namespace that is enabled for pools.
// No API lists its tokens, so the account itself is all that can be seen.
func (c *checker) externalAccount(ctx context.Context) {
	enabled := c.namespace.Labels[guestcluster.EnabledLabel] == "true"
	if !enabled || c.exists(ctx, kubeapi.ServiceAccounts, c.Namespace, optin.ExternalAccount) != nil {
		return
	}
	c.add(Warn, "External CI apart from pools", "any kubeconfig that ci-kubeconfig has written for this namespace can read "+
		"the Secrets of its pools and clusters; revoke those files, and give external CI another namespace",
		"kubectl delete serviceaccount "+optin.ExternalAccount+" -n "+c.Namespace)
}

// findRunAccount looks for a ServiceAccount whose PipelineRuns can lease. Without one, it reports the one that init creates.
func (c *checker) findRunAccount(ctx context.Context, needed []permission, fix string) {
	canLease := func(account string) (bool, error) {
		allowed, err := c.accountCan(ctx, c.Namespace, account, needed...)
		return allowed, cmp.Or(c.exists(ctx, kubeapi.ServiceAccounts, c.Namespace, account), err)
	}
	allowed, err := canLease(optin.PipelineAccount)
	if err != nil || !allowed {
		// A binding that cannot be read names no account.
		binding, _ := kubeapi.Get[rbacv1.RoleBinding](ctx, c.client, kubeapi.RoleBindings, c.Namespace, optin.LesseeRole)
		for _, account := range optin.OwnRunAccounts(binding) {
			if allowed, err := canLease(account); allowed && err == nil {
				c.runAccount = account
				c.add(Pass, "ServiceAccount "+account, "", "")
				return
			}
		}
	}
	c.recommend("ServiceAccount "+optin.PipelineAccount, allowed, err, "it does not exist or cannot manage leases", fix)
}

// unsafeForCI reports whether a Task in the namespace could become root on hosts or nodes.
func (u usage) unsafeForCI() bool { return u.nodePods || len(u.inventories) > 0 }

func (c *checker) ciInstalled(ctx context.Context) bool {
	return c.exists(ctx, kubeapi.RoleBindings, c.Namespace, optin.LesseeRole) == nil || c.exists(ctx, kubeapi.Tasks, c.Namespace, "acquire-cluster") == nil
}

// updateTasksCommand restores no ServiceAccount or RoleBinding that an administrator has removed.
func (c *checker) updateTasksCommand() string {
	return "kubectl guestcluster init --ci " + c.Namespace + " --tasks-only"
}

func (c *checker) lesseeTasks(ctx context.Context, fix string) {
	catalog, err := optin.ReadCatalog(ctx, c.client)
	if err != nil {
		c.add(Unknown, "Tasks for CI", err.Error(), "")
	}
	for _, want := range catalog.Tasks {
		found, err := kubeapi.Get[task](ctx, c.client, kubeapi.Tasks, c.Namespace, want.GetName())
		problem := "its image is not that of the installed release"
		switch {
		case err != nil:
			problem = "it is not installed here"
		case fix == ciElsewhere:
			problem += "; apply that release's manifest of the Task, such as a quickstart, or move CI to another namespace"
		}
		c.recommend("Task "+want.GetName(), slices.Contains(found.Spec.Steps, step{catalog.Image}), err, problem, fix)
	}
}

func (c *checker) poolAccepts(ctx context.Context, key types.NamespacedName, use usage) {
	name := "Access to pool " + key.String()
	pool, err := kubeapi.Get[v1alpha1.ClusterPool](ctx, c.client, kubeapi.Pools, key.Namespace, key.Name)
	if err != nil {
		c.require(name, false, err, "the pool does not exist; correct its name or namespace", "kubectl get clusterpools --all-namespaces")
		return
	}
	fix := optin.AllowCommand(pool, c.Namespace)
	if use.unsafeForCI() {
		fix = ciElsewhere + " --allow-pool " + key.String()
	}
	c.require(name, plan.NamespaceAllowed(pool, c.Namespace, c.namespace.Labels).OK, c.namespaceErr,
		"spec.allowedNamespaces does not select this namespace", fix)
	if key.Namespace != c.Namespace { // poolCondition reports the namespace's own pools
		c.paused("Pool "+key.String(), pool)
	}
}
