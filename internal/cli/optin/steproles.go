package optin

import (
	"context"
	"fmt"
	"slices"

	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"opdev.io/guestcluster/internal/base/steprole"
	"opdev.io/guestcluster/internal/cli/kubeapi"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
)

// stepRoleChanges allows the step roles of the requested types and Pipelines in the namespace for pools.
func (in Installer) stepRoleChanges(ctx context.Context, request Request) (changes []change, err error) {
	var roles []string
	for _, kind := range request.Types {
		roles = append(roles, steprole.OfType(kind))
	}
	for _, name := range request.Pipelines {
		pipeline, err := kubeapi.Get[metav1.PartialObjectMetadata](ctx, in.REST, kubeapi.Pipelines, guestcluster.SystemNamespace, name)
		switch {
		case apierrors.IsNotFound(err):
			return nil, fmt.Errorf("%w; list them with 'kubectl get pipelines.tekton.dev -n %s'", err, guestcluster.SystemNamespace)
		case apierrors.IsForbidden(err):
			return nil, fmt.Errorf("%w; ask a cluster administrator to run this command", err)
		case err != nil:
			return nil, err
		}
		roles = append(roles, pipeline.Annotations[guestcluster.StepRoleAnnotation])
	}
	slices.Sort(roles)
	for _, role := range slices.Compact(roles) {
		if role != "" {
			changes = append(changes, binder(role), bind(request.Pools, steprole.Binder(role), guestcluster.SystemNamespace, Controller))
		}
	}
	return changes, nil
}

// binder creates the ClusterRole with the verb bind on a step role. It does not edit one that exists,
// because other namespaces may be bound to it.
func binder(role string) change {
	return change{kubeapi.ClusterRoles, "ClusterRole", "", steprole.Binder(role), func(object *unstructured.Unstructured) error {
		var live rbacv1.ClusterRole
		if err := runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, &live); err != nil {
			return err
		}
		if live.UID != "" {
			if !Binds(live.Rules, role) {
				return fmt.Errorf("it lacks the verb bind on ClusterRole %s; add that, or delete it and run init again", role)
			}
			return nil
		}
		live.Rules = []rbacv1.PolicyRule{{APIGroups: []string{rbacv1.GroupName}, Resources: []string{"clusterroles"}, ResourceNames: []string{role}, Verbs: []string{"bind"}}}
		edited, err := runtime.DefaultUnstructuredConverter.ToUnstructured(&live)
		object.Object["rules"] = edited["rules"]
		object.SetLabels(map[string]string{partOfLabel: "guestcluster"})
		return err
	}}
}

// Binds says whether rules include the verb bind on a ClusterRole.
func Binds(rules []rbacv1.PolicyRule, role string) bool {
	has := func(list []string, value string) bool {
		return slices.Contains(list, value) || slices.Contains(list, "*")
	}
	return slices.ContainsFunc(rules, func(r rbacv1.PolicyRule) bool {
		return has(r.Verbs, "bind") && has(r.APIGroups, rbacv1.GroupName) && has(r.Resources, "clusterroles") &&
			(len(r.ResourceNames) == 0 || slices.Contains(r.ResourceNames, role))
	})
}
