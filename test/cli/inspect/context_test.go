//go:build integration

package inspect

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"testing"

	"opdev.io/guestcluster/internal/cli/check"
)

func TestFixesActOnTheSelectedCluster(t *testing.T) {
	f, _ := initialized(t)
	other := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		t.Errorf("the current context got %s %s", r.Method, r.URL)
		http.NotFound(w, r)
	}))
	defer other.Close()
	viewer := f.user("view", "$CI")
	f.pool("p", custom+", paused: true", condition("ProvisioningAllowed", "True", "NamespaceEnabled", ""))
	f.must(os.WriteFile(f.kubeconfig, fmt.Appendf(nil, `{current-context: other, users: [{name: me, user: {}}],
 contexts: [{name: other, context: {cluster: other}}, {name: hub's, context: {cluster: hub}}],
 clusters: [{name: other, cluster: {server: %q}}, {name: hub, cluster: {server: %q}}]}`, other.URL, f.proxy.URL), 0o600))
	const flags = " --context=hub's --user=me"
	paste := "export KUBECONFIG=" + f.kubeconfig + "; "

	f.shell(paste+f.result("-n $NS"+flags, "Pool p").Fix, "")
	f.match(f.shell("kubectl get clusterpool p -n $NS -o jsonpath='{.spec.paused}'", ""), "not true")

	// This command has a flag --user of its own.
	result := f.result("-n $CI --ci"+flags+viewer, "Your permissions")
	if result.Status != check.Warn {
		t.Fatalf("got %+v, want a warning", result)
	}
	f.match(result.Fix, viewer)
	f.match(f.shell(paste+result.Fix+" --dry-run=client -o jsonpath='{.subjects[*].name}'", ""), "^USER$")
}
