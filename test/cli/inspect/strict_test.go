//go:build integration

package inspect

import (
	"net/http"
	"path"
	"slices"
	"testing"

	"opdev.io/guestcluster/internal/cli/check"
)

// A role that was written for an earlier release of check does not cover these resources.
func TestStrictNeedsNoFurtherPermissions(t *testing.T) {
	f, _ := initialized(t)
	before := decode[check.Report](f, "check -n $NS").Checks
	next := f.proxy.Config.Handler
	f.proxy.Config.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if slices.Contains([]string{"resourcequotas", "clusterrolebindings", "guestcluster-claims"}, path.Base(r.URL.Path)) {
			r.Header.Set("Impersonate-User", "nobody")
		}
		next.ServeHTTP(w, r)
	})
	added := decode[check.Report](f, "check -n $NS")
	added.Checks = slices.DeleteFunc(added.Checks, func(r check.Result) bool { return slices.Contains(before, r) })
	if added.Failed(true) {
		t.Errorf("these fail --strict:\n%s", added.Text())
	}
	f.match(added.Text(), "note +Budget: .*forbidden", "note +Admission policy: .*forbidden", "note +Step roles allowed per namespace: .*forbidden")
}
