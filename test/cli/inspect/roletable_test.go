//go:build integration

package inspect

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	authorizationv1 "k8s.io/api/authorization/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"sigs.k8s.io/yaml"

	"opdev.io/guestcluster/test/internal/olmroles"
	"opdev.io/guestcluster/test/internal/server"
)

var update = flag.Bool("update", false, "rewrite the table of roles in docs/security.md")

// tableRow unites the permissions on some resources, each written as GROUP:RESOURCE.
type tableRow struct {
	title       string
	resources   []string
	clusterWide bool
}

// tableRows has a row for each shipped CRD, so that a new kind cannot be left out.
func (f *fixture) tableRows() (rows []tableRow) {
	files, _ := filepath.Glob(filepath.Join(server.Root(), "config", "300-*.yaml"))
	status := tableRow{title: "Their `status` subresources"}
	for _, file := range files {
		var crd apiextensionsv1.CustomResourceDefinition
		text, err := os.ReadFile(file)
		f.must(err)
		f.must(yaml.Unmarshal(text, &crd))
		resource := crd.Spec.Group + ":" + crd.Spec.Names.Plural
		rows = append(rows, tableRow{crd.Spec.Names.Kind, []string{resource}, crd.Spec.Scope == apiextensionsv1.ClusterScoped})
		status.resources = append(status.resources, resource+"/status")
	}
	return append(rows, status,
		tableRow{title: "A pool's `scale`", resources: []string{"guestcluster.opdev.io:clusterpools/scale"}},
		tableRow{title: "Secret", resources: []string{":secrets"}},
		tableRow{title: "Pod", resources: []string{":pods"}},
		tableRow{title: "`pods/log`", resources: []string{":pods/log"}},
		tableRow{title: "`pods/portforward`", resources: []string{":pods/portforward"}},
		tableRow{title: "`serviceaccounts/token`", resources: []string{":serviceaccounts/token"}},
		tableRow{title: "RoleBinding", resources: []string{"rbac.authorization.k8s.io:rolebindings"}},
		tableRow{title: "Namespace", resources: []string{":namespaces"}},
		tableRow{title: "ResourceQuota", resources: []string{":resourcequotas"}},
		tableRow{title: "HostedCluster", resources: []string{"hypershift.openshift.io:hostedclusters"}})
}

func (row tableRow) cell(rules []authorizationv1.ResourceRule) (letters string) {
	has := func(list []string, values ...string) bool {
		return slices.ContainsFunc(list, func(v string) bool { return v == "*" || slices.Contains(values, v) })
	}
	for i, verbs := range [][]string{{"get", "list", "watch"}, {"create"}, {"update", "patch"}, {"delete", "deletecollection"}} {
		if slices.ContainsFunc(rules, func(rule authorizationv1.ResourceRule) bool {
			return has(rule.Verbs, verbs...) && slices.ContainsFunc(row.resources, func(r string) bool {
				group, resource, _ := strings.Cut(r, ":")
				return has(rule.APIGroups, group) && has(rule.Resources, resource)
			})
		}) {
			letters += "RCUD"[i : i+1]
		}
	}
	return letters
}

// rules asks the API server what a user may do in a namespace.
func (f *fixture) rules(user, namespace string) []authorizationv1.ResourceRule {
	config, err := shared.ConfigFor(f.expand(user))
	f.must(err)
	review := &authorizationv1.SelfSubjectRulesReview{Spec: authorizationv1.SelfSubjectRulesReviewSpec{Namespace: f.expand(namespace)}}
	review, err = kubernetes.NewForConfigOrDie(config).AuthorizationV1().SelfSubjectRulesReviews().Create(f.Context(), review, metav1.CreateOptions{})
	f.must(err)
	return review.Status.ResourceRules
}

// withOLM returns a user of a role in $NS who also has what OLM aggregates into it.
// A ClusterRole without labels leaves the other tests' roles alone.
func (f *fixture) withOLM(role string, includes ...string) string {
	generated, err := olmroles.Shipped(server.Root())
	f.must(err)
	union := &rbacv1.ClusterRole{ObjectMeta: metav1.ObjectMeta{Name: shared.Name("olm")}}
	for _, r := range generated {
		if slices.ContainsFunc(append(includes, role), func(into string) bool { return r.Labels["rbac.authorization.k8s.io/aggregate-to-"+into] == "true" }) {
			union.Rules = append(union.Rules, r.Rules...)
		}
	}
	_, err = shared.Kube.RbacV1().ClusterRoles().Create(f.Context(), union, metav1.CreateOptions{})
	f.must(err)
	user := strings.TrimPrefix(f.user(union.Name, "$NS"), " --as=")
	before := len(f.rules(user, "$NS"))
	f.shell("kubectl create rolebinding -n $NS "+union.Name+" --clusterrole="+role+" --user="+user, "")
	f.eventually("the role "+role, func() bool { return len(f.rules(user, "$NS")) > before })
	return user
}

func TestSecurityPageShowsTheShippedRoles(t *testing.T) {
	f := newFixture(t)
	f.run(0, "init --pools $NS --type crc,hcp --ci $CI")
	member := func(role string) string { return strings.TrimPrefix(f.user(role, "$NS"), " --as=") }
	const controller, elsewhere = "system:serviceaccount:guestcluster-system:guestcluster-controller", "kube-node-lease"
	columns := []struct{ title, user, namespace string }{
		{"`view`", member("view"), "$NS"}, {"`edit`", member("edit"), "$NS"}, {"`admin`", member("admin"), "$NS"},
		{"`edit`, OLM", f.withOLM("edit", "view"), "$NS"}, {"`admin`, OLM", f.withOLM("admin", "edit", "view"), "$NS"},
		{"`pipeline`", "system:serviceaccount:$CI:pipeline", "$CI"}, {"`guestcluster-ci`", "system:serviceaccount:$CI:guestcluster-ci", "$CI"},
		{"Controller, pools", controller, "$NS"}, {"Controller, CI", controller, "$CI"}, {"Controller, elsewhere", controller, elsewhere},
	}
	rows := f.tableRows()
	lines := []string{"| |", "|---|"}
	for _, row := range rows {
		lines = append(lines, "| "+row.title+" |")
	}
	for _, column := range columns {
		lines[0], lines[1] = lines[0]+" "+column.title+" |", lines[1]+"---|"
		inside, outside := f.rules(column.user, column.namespace), f.rules(column.user, elsewhere)
		for i, row := range rows {
			cell, far := row.cell(inside), row.cell(outside)
			if far != "" && column.user != controller {
				t.Errorf("%s has %s on %s in another namespace", column.title, far, row.title)
			}
			if row.clusterWide {
				cell = far
			}
			lines[i+2] += fmt.Sprintf(" %s |", cell)
		}
	}
	want := strings.ReplaceAll(strings.Join(lines, "\n"), "  ", " ") + "\n"

	page := filepath.Join(server.Root(), "docs", "security.md")
	text, err := os.ReadFile(page)
	f.must(err)
	table := regexp.MustCompile("(?m)^\\| \\| `view`.*\n(\\|.*\n)*")
	if *update {
		text = table.ReplaceAllLiteral(text, []byte(want))
		f.must(os.WriteFile(page, text, 0o644))
	}
	if diff := cmp.Diff(want, string(table.Find(text))); diff != "" {
		t.Errorf("docs/security.md differs from the shipped RBAC; review the change, then run this test with -update:\n%s", diff)
	}

	// Whatever the product grants to users must be in the table.
	granted, err := shared.Kube.RbacV1().ClusterRoles().List(t.Context(), metav1.ListOptions{LabelSelector: "app.kubernetes.io/part-of=guestcluster"})
	f.must(err)
	for _, role := range granted.Items {
		if !strings.Contains(role.Name, "-aggregate-") && !strings.Contains(role.Name, "-lessee") {
			continue
		}
		for _, rule := range role.Rules {
			for _, resource := range rule.Resources {
				if !slices.ContainsFunc(rows, func(r tableRow) bool { return slices.Contains(r.resources, rule.APIGroups[0]+":"+resource) }) {
					t.Errorf("ClusterRole %s grants %s, which has no row", role.Name, resource)
				}
			}
		}
	}
}
