package formcluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/util/cert"

	"opdev.io/guestcluster/internal/base/manifest"
	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/internal/host/kubeadm"
	"opdev.io/guestcluster/internal/host/podnetwork"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
	"opdev.io/guestcluster/pkg/steps/internal/sshhost"
	"opdev.io/guestcluster/pkg/steps/step"
)

// withNodes returns a provisioner whose nodes have the addresses 192.0.2.1, 192.0.2.2 and so on.
func withNodes(t *testing.T, shell shellFunc, names ...string) *imageProvisioner {
	p := &imageProvisioner{provisioner: *newProvisioner()}
	var err error
	if p.cluster, err = kubeadm.New(&v1alpha1.HostTemplate{}); err != nil {
		t.Fatal(err)
	}
	for i, name := range names {
		facts := &sshhost.Facts{Prefix: netip.MustParsePrefix(fmt.Sprintf("192.0.2.%d/32", i+1))}
		p.nodes = append(p.nodes, &node{Target: hostjob.Target{Name: name}, index: i, shell: shell, facts: facts})
	}
	p.readyTimeout = 10 * time.Minute
	return p
}

// wantEarlyError checks the outcome of a wait that began at the given time. Code 0 stands for success.
func wantEarlyError(t *testing.T, err error, began time.Time, code int, want string) {
	t.Helper()
	if code == 0 {
		if err != nil {
			t.Error(err)
		}
		return
	}
	wantError(t, err, code, want)
	if took := time.Since(began); code != step.ExitTimeout && took > time.Minute {
		t.Errorf("failed after %s", took)
	}
	if text := fmt.Sprint(err); len(text) > 640 {
		t.Errorf("%q does not fit the result failure", text)
	}
}

func TestAPINamesFollowTheIdentity(t *testing.T) {
	p := newProvisioner()
	p.identityDir, p.apiHost = t.TempDir(), "gc.ci.svc"
	if p.loadAPINames() == nil {
		t.Error("an identity without a serving certificate is accepted")
	}

	file := filepath.Join(p.identityDir, guestcluster.ServingCertKey)
	certificate, _, err := cert.GenerateSelfSignedCertKey(p.apiHost, []net.IP{net.ParseIP("2001:db8::1")}, []string{"localhost", "nodes.example.org"})
	if err := errors.Join(err, os.WriteFile(file, certificate, 0o600)); err != nil {
		t.Fatal(err)
	}
	want := []string{"127.0.0.1", "2001:db8::1", "localhost", "nodes.example.org"}
	if err := p.loadAPINames(); err != nil || !slices.Equal(p.apiNames, want) {
		t.Errorf("got %q, %v; want %q", p.apiNames, err, want)
	}

	if err := os.WriteFile(file, []byte("text"), 0o600); err != nil || p.loadAPINames() == nil {
		t.Errorf("a file without a certificate is accepted: %v", err)
	}
}

func TestCoreDNSGetsThePermanentNodes(t *testing.T) {
	p := withNodes(t, nil, "temporary", "a", "b.example.org", "local")
	p.nodes[0].role = v1alpha1.HostRoleBootstrap
	var patch appsv1.Deployment
	if err := json.Unmarshal([]byte(p.nodeNamesPatch()), &patch); err != nil {
		t.Fatal(err)
	}
	corefile := patch.Spec.Template.Annotations["guestcluster.opdev.io/corefile"]
	for text, want := range map[string]bool{
		"import /etc/coredns/Corefile\n": true, `"a. 30 IN A 192.0.2.2"`: true, `"b.example.org. 30 IN A 192.0.2.3"`: true,
		"match ^a[.]$ ^b[.]example[.]org[.]$\n": true, "temporary": false, "local": false,
	} {
		if strings.Contains(corefile, text) != want {
			t.Errorf("has %q: %t, want %t:\n%s", text, !want, want, corefile)
		}
	}
	if patch := withNodes(t, nil, "local").nodeNamesPatch(); patch != "" {
		t.Errorf("a server block without a zone: %s", patch)
	}
}

func TestBlockedStepNamesTheNetworkPolicy(t *testing.T) {
	owner := metav1.ObjectMeta{Namespace: "pod-clusters", Name: "pod-pool-0", UID: "uid"}
	for name, tt := range map[string]struct {
		blocked, apiDown time.Duration
		code             int
		want             string
	}{
		"open":                       {},
		"the policy arrives late":    {blocked: 20 * time.Second},
		"the API server is starting": {blocked: 3 * time.Minute, apiDown: 3 * time.Minute},
		"blocked":                    {blocked: time.Hour, code: step.ExitUser, want: "NetworkPolicy pod-clusters/" + v1alpha1.DerivedName(&owner)},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				began := time.Now()
				p := withNodes(t, func(context.Context, sshconn.Command) (string, error) {
					if time.Since(began) < tt.apiDown {
						return "", &sshconn.ExitError{Name: "get /readyz", Code: 7}
					}
					return "ok", nil
				}, "a")
				p.namespace, p.instance, p.instanceUID = owner.Namespace, owner.Name, string(owner.UID)
				p.env.Dial = func(ctx context.Context, _, address string) (net.Conn, error) {
					if time.Since(began) < tt.blocked {
						<-ctx.Done()
						return nil, fmt.Errorf("dial tcp %s: i/o timeout", address)
					}
					connection, _ := net.Pipe()
					return connection, nil
				}
				wantEarlyError(t, p.waitForConnection(t.Context(), p.nodes[0]), began, tt.code, tt.want)
			})
		})
	}
}

// policyGuest simulates a cluster in which only node b may have a fault.
type policyGuest struct {
	guest
	log, kernel string
	// rulesAfter is when the rules of node b appear.
	rulesAfter time.Duration
	// needsEvent keeps them away until the trial policy changes.
	needsEvent bool
	deleted    string
	// proxyAfter is when kube-proxy works on node b. started is when kube-router was allowed to start.
	proxyAfter, started time.Duration
}

func (g *policyGuest) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Method == http.MethodDelete {
		g.deleted = r.URL.Path
	}
	if r.Method == http.MethodPatch && r.URL.Path == trialPolicyPath {
		g.needsEvent = false
	}
	if r.Method == http.MethodPatch && r.URL.Path == routerPath {
		g.started = time.Since(g.began)
	}
	if g.log == "" || !strings.HasSuffix(r.URL.Path, "/log") {
		return g.guest.RoundTrip(r)
	}
	w := httptest.NewRecorder()
	fmt.Fprint(w, g.log)
	return w.Result(), nil
}

func (g *policyGuest) onB(_ context.Context, c sshconn.Command) (string, error) {
	switch {
	case c.Script == policyKernelScript && g.kernel != "":
		return "", &sshconn.ExitError{Name: c.Name, Code: exitUnsuitable, Stderr: g.kernel}
	case c.Script == serviceScript && time.Since(g.began) < g.proxyAfter:
		time.Sleep(3 * time.Second)
		return "Failed to ensure chain jumps", nil
	case c.Script == serviceScript:
		return "", nil
	case c.Script == policyRulesScript && (g.needsEvent || time.Since(g.began) < g.rulesAfter):
		time.Sleep(3 * time.Second)
		return "", nil
	}
	return "rules", nil
}

func TestClusterIsReadyOnlyIfEveryNodeEnforcesPolicies(t *testing.T) {
	only := func(pod corev1.Pod) guest {
		return guest{pods: func(string, time.Duration) []corev1.Pod { return []corev1.Pod{pod} }}
	}
	const never, aborted = time.Hour, "I0101 Starting\nE0101 Aborting sync. Failed to sync network policy chains: set type not supported\n*filter\n"
	for name, tt := range map[string]struct {
		policyGuest
		code int
		want string
	}{
		"a slow pull":       {policyGuest: policyGuest{guest: only(waitingPod("kube-router", "ContainerCreating", "")), rulesAfter: 3 * time.Minute}},
		"one sync failed":   {policyGuest: policyGuest{guest: only(runningPod("kube-router")), log: aborted, rulesAfter: 10 * time.Second, needsEvent: true}},
		"a slow kube-proxy": {policyGuest: policyGuest{guest: only(runningPod("kube-proxy")), proxyAfter: time.Minute}},
		"no kube-proxy":     {policyGuest{guest: only(runningPod("kube-proxy")), proxyAfter: never}, step.ExitTimeout, "Failed to ensure chain jumps"},
		"no physdev":        {policyGuest{kernel: "install the module xt_physdev"}, step.ExitUser, "is Enforce, but install the module xt_physdev"},
		"no ipset":          {policyGuest{guest: only(runningPod("kube-router")), log: aborted, rulesAfter: never}, step.ExitUser, "xt_set: Failed to sync network policy chains: set type not supported"},
		"it crashes":        {policyGuest{guest: guest{pods: crashingFor(podGroup{labels: "k8s-app=kube-router"})}, rulesAfter: never}, step.ExitInfra, "keeps exiting"},
		"it does nothing":   {policyGuest{guest: only(runningPod("kube-router")), rulesAfter: never}, step.ExitTimeout, "kube-router has written no rules"},
		"no image": {policyGuest{guest: only(waitingPod("kube-router", "ErrImagePull", "rpc error: code = NotFound")), rulesAfter: never},
			step.ExitInfra, podnetwork.PolicyImage + "; pod kube-system/kube-router: ErrImagePull"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				g, p := &tt.policyGuest, withNodes(t, (&policyGuest{}).onB, "a", "b")
				var err error
				if p.api, err = newGuestAPI(&rest.Config{Host: "http://guest.test", Transport: g}); err != nil {
					t.Fatal(err)
				}
				g.began, p.enforce, p.nodes[1].shell = time.Now(), true, shellFunc(g.onB)
				err = p.waitForPolicies(t.Context())
				wantEarlyError(t, err, g.began, tt.code, tt.want)
				if err == nil && g.started < g.proxyAfter {
					t.Errorf("kube-router could start after %s", g.started)
				}
				if err == nil && (time.Since(g.began) < g.rulesAfter || !strings.HasSuffix(g.deleted, "/networkpolicies/"+trialPolicy)) {
					t.Errorf("ready after %s, having deleted %q", time.Since(g.began), g.deleted)
				}
			})
		})
	}
}

func TestPolicyControllerPrecedesTheTemplatesManifests(t *testing.T) {
	p := withNodes(t, nil, "a")
	if err := p.addPolicyController(); err != nil || len(p.manifests) > 0 {
		t.Fatalf("without Enforce there are %d objects: %v", len(p.manifests), err)
	}
	p.enforce, p.manifests = true, []manifest.Object{{Name: "own"}}
	if err := p.addPolicyController(); err != nil {
		t.Fatal(err)
	}
	var kinds []string
	for _, o := range p.manifests {
		kinds = append(kinds, o.Kind+"/"+o.Name)
	}
	if want := []string{"NetworkPolicy/" + trialPolicy, "DaemonSet/kube-router", "/own"}; !slices.Equal(kinds[max(0, len(kinds)-3):], want) {
		t.Errorf("got %q", kinds)
	}
}

func TestATemplatesKubeRouterWaitsForKubeProxyToo(t *testing.T) {
	p := withNodes(t, (&policyGuest{}).onB, "a")
	own, err := manifest.Parse(map[string]string{"own.yaml": `{apiVersion: apps/v1, kind: DaemonSet,
  metadata: {namespace: kube-system, name: kube-router}, spec: {template: {spec: {nodeSelector: {own: label}}}}}`})
	p.enforce, p.manifests = true, own
	err = errors.Join(err, p.addPolicyController())
	got := string(p.manifests[len(p.manifests)-1].JSON)
	kept := strings.Contains(got, routerGate) && strings.Contains(got, `"own":"label"`)
	if err != nil || !kept {
		t.Errorf("got %s and %v", got, err)
	}
}
