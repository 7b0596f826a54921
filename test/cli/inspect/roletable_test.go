//go:build integration

package inspect

import (
	"slices"
	"strings"
	"testing"

	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/test/internal/roletable"
)

// aggregateTaskRuns adds verbs to a role, as Tekton's installation does, and waits until admin has them too.
func (f *fixture) aggregateTaskRuns(role, verbs string) {
	f.apply(`apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole,
 metadata: {name: taskruns-`+role+`, labels: {rbac.authorization.k8s.io/aggregate-to-`+role+`: "true"}},
 rules: [{apiGroups: [tekton.dev], resources: [taskruns], verbs: [`+verbs+`]}]`, "")
	f.eventually("aggregation", func() bool {
		admin, err := shared.Kube.RbacV1().ClusterRoles().Get(f.Context(), "admin", metav1.GetOptions{})
		return err == nil && slices.ContainsFunc(admin.Rules, func(r rbacv1.PolicyRule) bool {
			return slices.Equal(r.Resources, []string{"taskruns"}) && strings.Join(r.Verbs, ", ") == verbs
		})
	})
}

// Stage olm checks the columns with OLM.
func TestSecurityPageShowsTheShippedRoles(t *testing.T) {
	f := newFixture(t)
	f.run(0, "init --pools $NS --type crc,hcp --ci $CI")
	f.aggregateTaskRuns("view", "get, list, watch")
	f.aggregateTaskRuns("edit", "get, list, watch, create, update, patch, delete")
	member := func(role string) string { return strings.TrimPrefix(f.user(role, "$NS"), " --as=") }
	const controller = "system:serviceaccount:guestcluster-system:guestcluster-controller"
	column := func(title, user, namespace string) roletable.Column {
		config, err := shared.ConfigFor(f.expand(user))
		f.must(err)
		return roletable.Column{Title: title, Config: config, Namespace: f.expand(namespace), Everywhere: user == controller}
	}
	roletable.Check(t,
		column("`view`", member("view"), "$NS"), column("`edit`", member("edit"), "$NS"), column("`admin`", member("admin"), "$NS"),
		column("`pipeline`", "system:serviceaccount:$CI:pipeline", "$CI"), column("`guestcluster-ci`", "system:serviceaccount:$CI:guestcluster-ci", "$CI"),
		column("Controller, pools", controller, "$NS"), column("Controller, CI", controller, "$CI"), column("Controller, elsewhere", controller, roletable.Elsewhere))

	// Whatever the product grants to users must be in the table.
	rows := roletable.Rows(t)
	granted, err := shared.Kube.RbacV1().ClusterRoles().List(t.Context(), metav1.ListOptions{LabelSelector: "app.kubernetes.io/part-of=guestcluster"})
	f.must(err)
	for _, role := range granted.Items {
		if !strings.Contains(role.Name, "-aggregate-") && !strings.Contains(role.Name, "-lessee") {
			continue
		}
		for _, rule := range role.Rules {
			for _, resource := range rule.Resources {
				if !slices.ContainsFunc(rows, func(r roletable.Row) bool { return slices.Contains(r.Resources, rule.APIGroups[0]+":"+resource) }) {
					t.Errorf("ClusterRole %s grants %s, which has no row", role.Name, resource)
				}
			}
		}
	}
}
