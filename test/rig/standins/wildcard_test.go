package standins

import (
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

func TestWildcardRoutes(t *testing.T) {
	rows := []struct{ namespace, host, policy, disallowed, reason string }{
		{"a", "https.one.test", "Subdomain", "", ""},
		{"a", "exact.one.test", "None", "", ""},
		{"a", "second.one.test", "Subdomain", "", "HostAlreadyClaimed"},
		{"b", "foreign.one.test", "None", "", "HostAlreadyClaimed"},
		{"b", "exact.two.test", "None", "true", ""},
		{"a", "https.two.test", "Subdomain", "", "HostAlreadyClaimed"},
		{"a", "https.three.test", "Subdomain", "true", "RouteNotAdmitted"},
	}
	var all []*unstructured.Unstructured
	for n, row := range rows {
		r := route(row.host, row.host, "passthrough", -time.Duration(n)*time.Second)
		r.SetNamespace(row.namespace)
		r.SetLabels(map[string]string{noWildcardsLabel: row.disallowed})
		if err := unstructured.SetNestedField(r.Object, row.policy, "spec", "wildcardPolicy"); err != nil {
			t.Fatal(err)
		}
		all = append(all, r)
	}
	r := &router{admitted: map[string]*unstructured.Unstructured{}}
	for n, a := range decide(all, "apps.test") {
		if a.reason != rows[n].reason {
			t.Errorf("%+v: got reason %q", rows[n], a.reason)
		}
		if a.admitted() {
			r.admitted[a.pattern()] = a.route
		}
	}
	for name, want := range map[string]*unstructured.Unstructured{
		"Shop.one.test": all[0], "exact.one.test": all[1], "a.b.one.test": nil, "one.test": nil, "shop.three.test": nil,
	} {
		if _, got := r.match(name); got != want {
			t.Errorf("%s: got %v, want %v", name, got, want)
		}
	}
}
