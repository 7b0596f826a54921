//go:build integration && linux

package cli

import (
	"strings"
	"testing"
)

// Only the flags of the outer run lead to the management cluster: its kubeconfig has no namespace and no working address.
func TestPluginInsideRunReachesTheManagementCluster(t *testing.T) {
	w := working(t)
	w.write("flagged", strings.NewReplacer(w.proxy.URL, "http://127.0.0.1:1", "namespace: "+w.namespace, "namespace: default").Replace(w.read("hub")), 0o600)
	w.write("script", `cd /
		kubectl guestcluster extend $GUESTCLUSTER_LEASE --by 1h
		kubectl guestcluster run --pool p --name inner --ttl 1h -- kubectl guestcluster extend inner --by 1h
		cp $KUBECONFIG $HOME/copy
		KUBECONFIG=$HOME/copy kubectl guestcluster extend outer --by 1h
		env -u KUBECONFIG kubectl guestcluster extend outer --by 1h
		KUBECONFIG=$HOME/hub kubectl guestcluster extend outer --by 1h
		kubectl guestcluster extend outer --by 1h --kubeconfig $KUBECONFIG || echo the guest was asked
		KUBECONFIG=$HOME/flagged kubectl guestcluster extend outer --by 1h || echo the other file was used
		env; stat -c mode=%a $GUESTCLUSTER_RUN_FILE`, 0o644)
	p := w.shell("KUBECONFIG=flagged kubectl guestcluster run --server " + w.proxy.URL + " -n " + w.namespace + " --token private-token --pool p --name outer --ttl 1h -- sh -e script").start().exits(0)
	w.expect(p.stdout.String(), "the guest was asked", "the other file was used", "mode=600")
	if strings.Contains(p.output(), "private-token") {
		t.Errorf("the token is in a variable or a message:\n%s", p.output())
	}
	if outer, inner := w.lease("outer").Spec.TTL, w.lease("inner").Spec.TTL; *outer != *hours(5) || *inner != *hours(2) {
		t.Errorf("the leases have a ttl of %v and %v, want 5h and 2h", outer, inner)
	}
	w.expectNoLiveLease()
}

func TestRunHidesThePodsClusterByDefault(t *testing.T) {
	w := working(t)
	const run, show = "kubectl guestcluster run --pool p ", "--no-in-cluster-config=false "
	for line, want := range map[string]string{
		run:                             "host=unset",
		run + "--no-in-cluster-config ": "host=unset",
		run + show:                      "host=127.0.0.1",
		run + "-- " + run + show:        "host=unset",
		run + show + "-- " + run + show: "host=127.0.0.1",
		run + show + "--name a -- kubectl guestcluster run --lease a ": "host=unset",
	} {
		p := w.shell("KUBERNETES_SERVICE_HOST=127.0.0.1 " + line + `-- sh -c 'echo host=${KUBERNETES_SERVICE_HOST-unset}'`)
		w.expect(p.start().exits(0).stdout.String(), want)
	}
}
