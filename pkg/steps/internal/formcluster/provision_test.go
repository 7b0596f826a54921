package formcluster

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"k8s.io/client-go/rest"
	"k8s.io/utils/clock"

	"opdev.io/guestcluster/internal/base/manifest"
	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/internal/host/kubeadm"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
	"opdev.io/guestcluster/pkg/steps/internal/sshhost"
	"opdev.io/guestcluster/pkg/steps/step"
)

func newProvisioner() *provisioner {
	return &provisioner{progress: io.Discard, clock: clock.RealClock{}, cluster: &kubeadm.Cluster{}, options: options{
		apiHost: "api.example.com", timeout: time.Minute, readyTimeout: time.Minute, parallel: 1,
	}}
}

func withGuest(t *testing.T, handler http.HandlerFunc) *provisioner {
	server := httptest.NewTestServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		handler(w, r)
	}))
	api, err := newGuestAPI(&rest.Config{Host: "http://guest.test", Transport: server.Client().Transport})
	if err != nil {
		t.Fatal(err)
	}
	p := newProvisioner()
	p.api = api
	return p
}

func wantError(t *testing.T, err error, code int, text string) {
	t.Helper()
	if step.ExitCode(err) != code || !strings.Contains(err.Error(), text) {
		t.Errorf("got exit code %d, %v; want %d, %q", step.ExitCode(err), err, code, text)
	}
}

func TestClockSkewIsRefused(t *testing.T) {
	for want, ahead := range map[string][2]time.Duration{"ahead of the management cluster": {time.Hour, time.Hour}, "6m0s ahead of host b": {time.Minute, -5 * time.Minute}} {
		p := newProvisioner()
		for i, name := range []string{"a", "b"} {
			p.nodes = append(p.nodes, &node{Target: hostjob.Target{Name: name}, facts: &sshhost.Facts{}, ahead: ahead[i]})
		}
		wantError(t, p.checkLayout(t.Context()), step.ExitUser, want)
	}
}

func TestFailureNamesHostAndCauseWithoutTokens(t *testing.T) {
	var log strings.Builder
	p, n := newProvisioner(), &node{}
	p.progress, n.Name, n.Address = &log, "lab-2", "192.0.2.11"
	err := p.hostError(n, &sshconn.ExitError{Name: "kubeadm join", Code: 1, Stderr: "using abcdef.0123456789abcdef\nabcdef.0123456789abcdef has expired\n"})
	wantError(t, err, step.ExitInfra, "host lab-2 (192.0.2.11): kubeadm join: [redacted] has expired")
	if log.String() != "using [redacted]\n" {
		t.Errorf("logged %q", &log)
	}
	wantError(t, p.hostError(n, context.DeadlineExceeded), step.ExitTimeout, "lab-2")
}

func TestTheLoginOfAMirrorReachesTheHostButNoMessage(t *testing.T) {
	const header = "header.Authorization = \"Basic Y2k6b3BlbiBzZXNhbWU=\"\n"
	host := hostjob.Node{Target: hostjob.Target{Name: "a", Claim: &v1alpha1.HostClaim{}}, Role: v1alpha1.HostRoleControlPlane}
	job := hostjob.Provision{Nodes: []hostjob.Node{host}, RegistryHosts: map[string]string{"docker.io": header}}
	p := &hostProvisioner{loadHosts: func(string, io.Writer) (*Hosts, error) {
		return &Hosts{Job: job, Cluster: &kubeadm.Cluster{APIServers: 1}}, nil
	}}
	p.options, p.progress = newProvisioner().options, io.Discard
	if err := p.load(); err != nil {
		t.Fatal(err)
	}
	n := p.nodes[0]
	n.facts = &sshhost.Facts{}
	if got := p.installSpec(n).RegistryHosts["docker.io"]; got != header {
		t.Errorf("the host gets %q", got)
	}
	err := p.hostError(n, &sshconn.ExitError{Name: "kubeadm init", Code: 1, Stderr: "cannot parse " + header})
	if strings.Contains(err.Error(), "Y2k6") {
		t.Errorf("the message has the login: %v", err)
	}
}

func TestManifestsAreRetriedInOrder(t *testing.T) {
	var applied []byte
	p := withGuest(t, func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		switch {
		case r.URL.Path == "/api/v1":
			fmt.Fprint(w, `{"resources":[{"name":"namespaces/status","kind":"Namespace"},{"name":"namespaces","kind":"Namespace"},{"name":"pods","kind":"Pod","namespaced":true}]}`)
		case r.URL.Path == "/api/v1/namespaces/ci", r.URL.Path == "/api/v1/namespaces/ci/pods/a" && len(applied) > 0:
			applied = append(applied, body...)
		case r.URL.Path == "/api/v1/namespaces/default/pods/bad":
			w.WriteHeader(http.StatusUnprocessableEntity)
		default:
			w.WriteHeader(http.StatusNotFound)
		}
	})
	add := func(kind, namespace, name string) {
		o := manifest.Object{Namespace: namespace, Name: name, File: "f", JSON: fmt.Append(nil, len(p.manifests))}
		o.APIVersion, o.Kind = "v1", kind
		p.manifests = append(p.manifests, o)
	}
	add("Pod", "ci", "a")
	add("Namespace", "", "ci")
	add("Pod", "ci", "a")
	if err := p.applyManifests(t.Context()); err != nil || string(applied) != "102" {
		t.Errorf("applied %s: %v", applied, err)
	}
	add("Pod", "", "bad")
	wantError(t, p.applyManifests(t.Context()), step.ExitUser, "manifest f: apply Pod bad")
}

func TestNodeTimeoutNamesThePod(t *testing.T) { synctest.Test(t, nodeTimeoutNamesThePod) }

func nodeTimeoutNamesThePod(t *testing.T) {
	p := withGuest(t, func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprint(w, map[string]string{
			"/api/v1/nodes/a": `{"status":{"conditions":[{"type":"Ready","status":"False","message":"no network plugin"}]}}`,
			"/api/v1/pods": `{"items":[{"metadata":{"namespace":"net","name":"agent"},
				"status":{"initContainerStatuses":[{"state":{"waiting":{"reason":"ErrImagePull","message":"not found"}}}]}}]}`,
		}[r.URL.Path])
	})
	p.readyTimeout, p.nodes = time.Second, []*node{{Target: hostjob.Target{Name: "a"}}}
	wantError(t, p.waitForNodes(t.Context()), step.ExitTimeout, "node a is not Ready: no network plugin; pod net/agent: ErrImagePull: not found")
}

func FuzzAdminConfPassesOnlyCertificates(f *testing.F) {
	f.Add(`{current-context: c, contexts: [{name: c, context: {cluster: c, user: u}}],
  clusters: [{name: c, cluster: {server: "https://host.test", certificate-authority-data: YQ==}}],
  users: [{name: u, user: {client-certificate-data: Yg==, client-key-data: Yw==}}]}`)
	f.Add(`{clusters: [{cluster: {certificate-authority-data: YQ==, proxy-url: p}}],
  users: [{user: {client-certificate-data: Yg==, client-key-data: Yw==, exec: {command: c}}}]}`)
	f.Fuzz(func(t *testing.T, text string) {
		admin, err := parseAdminConf(text)
		if err != nil {
			return
		}
		out, err := admin.kubeconfig("a", "https://api.example.com:443")
		if err != nil || strings.Contains(string(out), "exec:") || strings.Contains(string(out), "proxy-url:") {
			t.Errorf("%v\n%s", err, out)
		}
	})
}

func TestTimeoutNamesAFailingNetworkPlugin(t *testing.T) {
	p := withGuest(t, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/api/v1/events" {
			fmt.Fprint(w, `{"items":[{"involvedObject":{"namespace":"kube-system","name":"coredns"},"message":"failed to find plugin"}]}`)
		}
	})
	wantError(t, p.withPodProblem(t.Context(), step.TimeoutError("no reply")), step.ExitTimeout, "no reply; pod kube-system/coredns: failed to find plugin")
}
