//go:build integration && linux

package cli

import (
	"net/http"
	"regexp"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

func TestAcquireUseAndRelease(t *testing.T) {
	w := working(t)
	if got := w.run("acquire --pool p --name dev --file dev", 0, "never expires").stdout.String(); got != "dev\n" {
		t.Errorf("stdout is %q, want the name", got)
	}
	w.run("acquire --pool p --name dev", 1, "already exists")
	w.run("kubeconfig dev --file dev", 0)
	w.run("kubeconfig dev --file hub", 1, "did not write")
	secret, err := shared.Kube.CoreV1().Secrets(w.namespace).Get(t.Context(), "dev-access", metav1.GetOptions{})
	w.must(err)
	for script, want := range map[string]string{
		"stat -c %a dev; kubectl --kubeconfig dev get --raw /version":                                               "600\n{\"gitVersion\"",
		"kubectl-guestcluster kubeconfig " + w.namespace + "/dev -n x":                                              string(secret.Data["kubeconfig"]),
		"kubectl-guestcluster kubeconfig dev -o json":                                                               `"current-context": "gc-p-0-`,
		"kubectl-guestcluster kubeconfig dev --kubeadmin-password":                                                  broker.Password + "\n",
		"kubectl-guestcluster extend dev --by 1h":                                                                   "never expires",
		"kubectl-guestcluster extend dev --ttl 1h":                                                                  "never expires",
		"kubectl-guestcluster version -o yaml":                                                                      "platform: linux/",
		"kubectl __complete guestcluster release d":                                                                 "dev\n:4\n",
		"kubectl_complete-guestcluster extend " + w.namespace + "/":                                                 w.namespace + "/dev\n",
		"ln -s $(command -v kubectl-guestcluster) oc_complete-guestcluster; ./oc_complete-guestcluster release dev": "dev\n:4\n",
		"kubectl_complete-guestcluster run --context h":                                                             "hub\n",
	} {
		w.expect(w.shell(script).start().exits(0).stdout.String(), want)
	}
	var printed v1alpha1.ClusterLease
	w.must(yaml.UnmarshalStrict([]byte(w.run("acquire --pool p -o json", 0).stdout.String()), &printed))
	if printed.Kind != "ClusterLease" || printed.Status.Phase != v1alpha1.LeaseBound {
		t.Errorf("printed %+v", printed)
	}
	w.run("release dev typo "+printed.Name, 1, "not found")
	w.expectNoLiveLease()
	w.run("release dev", 0, "Nothing to release")
	w.run("kubeconfig dev", 1, "has ended: it was released\n")
	w.run("acquire --pool p --name dev", 1, "kubectl delete clusterlease -n "+w.namespace+" dev")
}

func TestExtend(t *testing.T) {
	t.Parallel()
	w := newWorld(t).withPool(broker.Act{}, &v1alpha1.LeasePolicy{DefaultTTL: hours(2), MaxTTL: hours(72)})
	p := w.plugin("run --pool p --name job" + untilInput).start().prints("started")
	for _, step := range []struct {
		flags  string
		status int
		stderr string
		ttl    *v1alpha1.Duration
	}{
		{"--ttl 1h", 0, "Nothing changed", hours(2)},
		{"--by 1h", 0, "", hours(3)},
		{"--ttl 2d", 0, "", hours(48)},
		{"--by 2d", 0, "caps the ttl at 72h", hours(72)},
		{"--by 1h", 1, "caps the ttl at 72h", hours(72)},
		{"--by 106751d", 1, "caps the ttl at 72h", hours(72)},
	} {
		output := w.run("extend job "+step.flags, step.status, step.stderr).output()
		w.expect(output, w.lease("job").Status.BoundTime.Add(step.ttl.Duration.Duration).UTC().Format(time.RFC3339))
	}
	p.send("0\n").exits(0)
}

func TestHoldOnFailure(t *testing.T) {
	t.Parallel()
	w := newWorld(t).withPool(broker.Act{}, &v1alpha1.LeasePolicy{MaxHold: hours(3)})
	const run = "run --pool p --hold-on-failure 2h"
	w.run(run+" -- true", 0, "Released lease")
	log := w.run(run+" --name held --diagnostics out -- sh -c 'exit 7'", 7, "saved diagnostics", "is held until").output()
	t.Log(log)
	w.run(run+" -- false", 1, "HoldRefused", "maxHeld")

	follow := func(label string, status int, stderr ...string) {
		t.Helper()
		w.shell(regexp.MustCompile(label + `: (.*)`).FindStringSubmatch(log)[1]).start().exits(status, stderr...)
	}
	w.withNodes()
	log = strings.Replace(log, "get nodes", "get --raw /version", 1) // The simulated guest has no discovery API.
	follow("Connect", 0)
	follow("Extend", 0)
	follow("Extend", 1, "caps the hold at 3h")
	follow("Release", 0, "Released lease")
	w.expectNoLiveLease()
}

func TestDiagnosticsPrecedeAndNeverPreventRelease(t *testing.T) {
	w := working(t)
	var early atomic.Bool
	w.inject(func(out http.ResponseWriter, r *http.Request, next http.Handler) {
		if r.Method == http.MethodConnect {
			lease, err := w.leases.Get(t.Context(), "a", metav1.GetOptions{})
			early.CompareAndSwap(false, err == nil && lease.Wanted())
		}
		next.ServeHTTP(out, r)
	})
	for _, name := range []string{"a", "b", "c"} {
		w.run("acquire --pool p --name "+name, 0)
	}
	w.run("release a --diagnostics out", 0, "saved diagnostics in out")
	if w.read("out/summary.txt") == "" || !early.Load() {
		t.Error("the guest was not read before the release")
	}
	w.expect(w.run("diagnostics b -o yaml", 0).stdout.String(), "dir: b-diagnostics")
	w.run("release b --diagnostics hub/x", 0, "warning: no diagnostics")

	w.inject(func(out http.ResponseWriter, r *http.Request, next http.Handler) {
		if r.Method == http.MethodConnect { // the guest hangs
			<-r.Context().Done()
			return
		}
		next.ServeHTTP(out, r)
	})
	w.run("run --pool p --diagnostics slow --diagnostics-timeout 200ms -- false", 1, "incomplete")
	w.plugin("release c --diagnostics slow --diagnostics-timeout 1h").start().prints("Collecting").signal(syscall.SIGINT).exits(0)
	w.expectNoLiveLease()
}

func TestPrintedCommandsSelectTheSameCluster(t *testing.T) {
	w := working(t)
	w.shell(`mv hub "it's a hub" && kubectl config --kubeconfig "it's a hub" unset current-context`).start().exits(0)
	acquired := w.run(`acquire --pool p --name dev --kubeconfig "it's a hub" --context hub`, 0)
	release := strings.TrimPrefix(regexp.MustCompile("Release:.*").FindString(acquired.stderr.String()), "Release:")
	w.shell(release).start().exits(0)
	if w.lease("dev").Wanted() {
		t.Errorf("%s did not release the lease", release)
	}
}
