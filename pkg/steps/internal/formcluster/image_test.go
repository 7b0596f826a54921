package formcluster

import (
	"context"
	"crypto/x509"
	"encoding/pem"
	"flag"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	clientcmdv1 "k8s.io/client-go/tools/clientcmd/api/v1"

	"opdev.io/guestcluster/internal/host/kubeadm"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/fakeapi"
	"opdev.io/guestcluster/pkg/steps/guest/fakeguest"
	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
	"opdev.io/guestcluster/pkg/steps/internal/sshhost"
	"opdev.io/guestcluster/pkg/steps/step"
)

// imageLab simulates the booted nodes a and b.
type imageLab struct {
	guest
	adminConf []byte
	joinError error
	commands  sync.Map
	balanced  atomic.Bool
}

func (l *imageLab) shell(name string) Shell {
	return shellFunc(func(ctx context.Context, c sshconn.Command) (string, error) {
		l.commands.Store(strings.TrimSpace(name+" "+c.Name+" "+c.Vars["part"]), c)
		switch {
		case c.Script == pathMTUScript:
			return "1400", nil
		case c.Script == dnsScript: // every server answers
			c.Vars["server"], c.Vars["port"] = "10.96.0.10", "53"
		case c.Name == "read admin.conf":
			return string(l.adminConf), nil
		case c.Name == "kubeadm join":
			return "", l.joinError
		}
		return l.run(ctx, c)
	})
}

func (l *imageLab) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if body, _ := io.ReadAll(r.Body); strings.Contains(string(body), `exclude-from-external-load-balancers":null`) {
		l.balanced.Store(r.URL.Path == nodesPath+"/a")
	}
	response, _ := l.RoundTrip(r)
	w.Header().Set("Content-Type", response.Header.Get("Content-Type"))
	if n, _ := io.Copy(w, response.Body); n == 0 {
		fmt.Fprint(w, "{}")
	}
}

// provision returns the published kubeconfig.
func (l *imageLab) provision(t *testing.T) (string, error) {
	server := httptest.NewTLSServer(l)
	t.Cleanup(server.Close)
	key, _ := x509.MarshalPKCS8PrivateKey(server.TLS.Certificates[0].PrivateKey)
	certificate := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	admin := credentials{certificate, clientcmdv1.AuthInfo{ClientCertificateData: certificate, ClientKeyData: pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})}}
	l.adminConf, _ = admin.kubeconfig("admin", "https://192.0.2.1:6443")

	const secretPath = "/api/v1/namespaces/ci/secrets/kubeconfig"
	api := fakeapi.Start(t)
	api.Put(secretPath, &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: "kubeconfig", OwnerReferences: []metav1.OwnerReference{{UID: "uid"}}}})
	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		if address != "192.0.2.1:6443" {
			t.Errorf("the step dials %s", address)
		}
		return new(net.Dialer).DialContext(ctx, network, server.Listener.Addr().String())
	}
	boot := func(context.Context, Attempt) (*Booted, error) {
		cluster, err := kubeadm.New(&v1alpha1.HostTemplate{KubernetesVersion: "1.36.4"})
		return &Booted{Cluster: cluster, Nodes: []BootedNode{
			{"a", "pod-0", netip.MustParseAddr("192.0.2.1"), l.shell("a")}, {"b", "pod-1", netip.MustParseAddr("192.0.2.2"), l.shell("b")},
		}}, err
	}
	command := step.Command{New: func(flags *flag.FlagSet, log io.Writer) step.Runner { return OnImage(flags, log, boot) }}
	identity := t.TempDir()
	fakeguest.WriteIdentity(t, identity, "example.com", nil)
	err := command.Execute(sshhost.WithEnv(t.Context(), sshhost.Env{Config: api.Config(), Dial: dial}), []string{
		"--instance=guest", "--instance-uid=uid", "--namespace=ci", "--run-uid=run", "--api-host=example.com", "--kubeconfig-secret=kubeconfig",
		"--identity-dir=" + identity, "--timeout=20s", "--ready-timeout=20s", "--parallel=2",
		"--api-endpoint-path=" + os.DevNull, "--ocp-version-path=" + os.DevNull, "--failure-path=" + os.DevNull,
	}, io.Discard)
	var secret corev1.Secret
	api.Get(secretPath, &secret)
	return string(secret.Data[guestcluster.KubeconfigKey]), err
}

func TestBootedNodesFormACluster(t *testing.T) {
	var l imageLab
	if kubeconfig, err := l.provision(t); err != nil || !strings.Contains(kubeconfig, "server: https://example.com:443") {
		t.Fatalf("%v\n%s", err, kubeconfig)
	}
	if !l.balanced.Load() {
		t.Error("load balancers exclude the control plane")
	}
	for _, want := range []struct{ command, variable, text string }{
		{"a kubeadm init init", "config", "taints: []"},
		{"a kubeadm init init", "config", "- 127.0.0.1\n  - localhost\n"},
		{"a kubeadm init init", "node_names", "b. 30 IN A 192.0.2.2"},
		{"a configure", "etc_hosts", "192.0.2.2\tb\n"},
		{"a configure", "tunnel_mtu", "1350"},
		{"b configure", "subnet", "10.244.1.0/24"},
		{"b kubeadm join", "discovery", "server: https://192.0.2.1:6443"},
	} {
		stored, _ := l.commands.Load(want.command)
		if c, _ := stored.(sshconn.Command); !strings.Contains(c.Vars[want.variable], want.text) {
			t.Errorf("%s: %s is %q, want %q", want.command, want.variable, c.Vars[want.variable], want.text)
		}
	}
}

func TestFailureNamesThePodOfANode(t *testing.T) {
	l := imageLab{joinError: &sshconn.ExitError{Name: "kubeadm join", Code: 1, Stderr: "no kubelet"}}
	kubeconfig, err := l.provision(t)
	wantError(t, err, step.ExitInfra, "node b (pod pod-1): kubeadm join: no kubelet")
	if kubeconfig != "" {
		t.Error("the kubeconfig was published")
	}
}
