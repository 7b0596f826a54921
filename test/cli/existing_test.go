//go:build integration && linux

package cli

import (
	"regexp"
	"strings"
	"testing"
)

func TestRunOnAnExistingLeaseLeavesItAsItWas(t *testing.T) {
	w := working(t)
	w.withNodes()
	acquired := w.run("acquire --context hub --pool p --name dev --ttl 1h", 0)
	before := w.lease("dev")
	connect := regexp.MustCompile(`Connect: +(.*)`).FindStringSubmatch(acquired.output())
	if connect == nil || !strings.HasSuffix(connect[1], "--lease dev -- kubectl get nodes") {
		t.Fatalf("got %s", acquired.output())
	}
	// The simulated guest has no discovery API.
	printed := strings.Replace(connect[1], "get nodes", "get --raw /version", 1)
	w.expect(w.shell(printed).start().exits(0).stdout.String(), "gitVersion")
	w.run("run --lease "+w.namespace+"/dev -- sh -c 'test $GUESTCLUSTER_LEASE = dev && exit 3'", 3)
	for _, flag := range []string{"--pool p", "--ttl 2h", "--hold-on-failure 1h", "--kind"} {
		w.run("run --lease dev "+flag+" -- true", 125, "are both set")
	}
	w.run("run --lease typo -- true", 125, "not found")
	after := w.lease("dev")
	if after.Generation != before.Generation || !after.Wanted() {
		t.Errorf("the lease has changed to %+v", after.Spec)
	}

	w.write("oc", "", 0o755)
	onlyOC := w.shell("plugin=$(command -v kubectl-guestcluster); PATH=$PWD $plugin acquire --pool p --name second --ttl 1h")
	onlyOC.start().exits(0, "Connect:  oc guestcluster run", "-- oc get nodes", "Release:  oc guestcluster release")

	p := w.plugin("run --lease dev" + untilInput).start().prints("started")
	w.run("release dev", 0)
	p.exits(125, "it was released")
	w.run("run --lease dev -- true", 125, "has ended")
}
