// Package olmroles builds the ClusterRoles that OLM v0 generates for the CRDs of an operator.
// See ensureClusterRolesForCSV in operator-lifecycle-manager's pkg/controller/operators/olm/operatorgroup.go.
package olmroles

import (
	rbacv1 "k8s.io/api/rbac/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// For returns the roles for each version of the CRDs. They aggregate into admin, edit and view, and name no subresource.
func For(crds []apiextensionsv1.CustomResourceDefinition) []rbacv1.ClusterRole {
	var roles []rbacv1.ClusterRole
	for _, crd := range crds {
		objects := func(verbs ...string) rbacv1.PolicyRule {
			return rbacv1.PolicyRule{APIGroups: []string{crd.Spec.Group}, Resources: []string{crd.Spec.Names.Plural}, Verbs: verbs}
		}
		definition := rbacv1.PolicyRule{APIGroups: []string{apiextensionsv1.GroupName}, Resources: []string{"customresourcedefinitions"},
			ResourceNames: []string{crd.Name}, Verbs: []string{"get"}}
		for _, version := range crd.Spec.Versions {
			prefix := crd.Name + "-" + version.Name + "-"
			roles = append(roles,
				aggregated(prefix, "admin", objects("*")),
				aggregated(prefix, "edit", objects("create", "update", "patch", "delete")),
				aggregated(prefix, "view", objects("get", "list", "watch")),
				aggregated(prefix+"crd", "view", definition))
		}
	}
	return roles
}

func aggregated(prefix, into string, rule rbacv1.PolicyRule) rbacv1.ClusterRole {
	return rbacv1.ClusterRole{
		TypeMeta:   metav1.TypeMeta{APIVersion: rbacv1.SchemeGroupVersion.String(), Kind: "ClusterRole"},
		ObjectMeta: metav1.ObjectMeta{Name: prefix + into, Labels: map[string]string{"rbac.authorization.k8s.io/aggregate-to-" + into: "true"}},
		Rules:      []rbacv1.PolicyRule{rule},
	}
}
