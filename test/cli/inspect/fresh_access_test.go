//go:build integration

package inspect

import (
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"opdev.io/guestcluster/internal/cli/check"
)

// The controller watches namespaces but not RoleBindings, so the label must be the last thing that it lacks.
func TestInitLabelsANamespaceAfterItsRoleBindings(t *testing.T) {
	f := newFixture(t)
	f.shell("kubectl create namespace $NS", "")
	f.run(0, "init --pools $NS --type pod,crc --dry-run", "^---\napiVersion: v1\nkind: Namespace")
	f.requests.take()
	f.run(0, "init --pools $NS --type pod,crc")
	f.match(f.requests.take(), `(?s)POST \S*/rolebindings.*PUT /api/v1/namespaces/$NS\b`, `not (?s)PUT /api/v1/namespaces/$NS\b.*POST `)
}

func TestCheckWaitsForAPoolToNoticeItsPermissions(t *testing.T) {
	f, _ := initialized(t)
	f.eventually("the permissions", func() bool { return f.result("-n $NS", "Controller permissions for pools").Status == check.Pass })
	missing := condition("ProvisioningAllowed", "False", "AccessMissing", "no RoleBinding")
	f.pool("p", custom, missing)

	// The controller is available, and reconciles the pool while check waits.
	var reads atomic.Int32
	next := f.proxy.Config.Handler
	f.proxy.Config.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/deployments/guestcluster-controller") {
			w.Header().Set("Content-Type", "application/json")
			_, _ = w.Write([]byte(`{"status":{"availableReplicas":1}}`))
			return
		}
		if strings.HasSuffix(r.URL.Path, "/clusterpools/p") && reads.Add(1) == 2 {
			f.pool("p", custom, condition("ProvisioningAllowed", "False", "InvalidTemplate", "too small"))
		}
		next.ServeHTTP(w, r)
	})
	f.match(f.result("-n $NS", "Pool p").Message, "^InvalidTemplate")

	f.shell("kubectl delete rolebinding -n $NS guestcluster-namespace", "")
	f.eventually("the permissions to end", func() bool { return f.result("-n $NS", "Controller permissions for pools").Status == check.Fail })
	f.pool("p", custom, missing)
	reads.Store(0)
	f.match(f.result("-n $NS", "Pool p").Message, "^AccessMissing")
	if polls := reads.Load(); polls > 0 {
		t.Errorf("check polled the pool %d times although a permission is missing", polls)
	}
}
