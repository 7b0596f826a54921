//go:build integration && linux

package session

import (
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"k8s.io/cli-runtime/pkg/genericclioptions"

	"opdev.io/guestcluster/internal/cli/cmdutil"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// client-go reads a pod's token from a fixed path, so the test runs again in a mount namespace with an empty /var/run.
func TestARefusalInAPodNamesAMissingKubeconfig(t *testing.T) {
	const inNamespace = "IN_MOUNT_NAMESPACE"
	if os.Getenv(inNamespace) == "" {
		command := exec.Command("unshare", "--map-root-user", "--mount", "sh", "-c",
			`mount -t tmpfs tmpfs /var/run && exec "$@"`, "sh", os.Args[0], "-test.run=^"+t.Name()+"$")
		command.Env = append(os.Environ(), inNamespace+"=1")
		out, err := command.CombinedOutput()
		if err != nil {
			t.Fatalf("%v:\n%s", err, out)
		}
		return
	}
	server := refusingClusterOfThisPod(t)
	const (
		refused = "no permission to list clusterleases in namespace team-a"
		advice  = "select your CI namespace with -n, or ask an administrator for a RoleBinding"
		missing = "the kubeconfig is missing or empty, or has no current context, " +
			"so the pod's ServiceAccount was used, which has " + refused +
			". Check KUBECONFIG, or keep that account if that is intended: " + advice
	)
	withPodToken := fmt.Sprintf(`{current-context: c, contexts: [{name: c, context: {cluster: c, user: u}}],
 clusters: [{name: c, cluster: {server: %q, certificate-authority: %s/ca.crt}}],
 users: [{name: u, user: {tokenFile: %s}}]}`, server, filepath.Dir(cmdutil.PodToken), cmdutil.PodToken)
	for name, tt := range map[string]struct{ kubeconfig, token, want string }{
		"no kubeconfig":                     {want: missing},
		"an empty line":                     {kubeconfig: "\n", want: missing},
		"a kubeconfig with the pod's token": {kubeconfig: withPodToken, want: refused + ": " + advice},
		"no current context":                {kubeconfig: strings.Replace(withPodToken, "current-context: c,", "", 1), want: missing},
		"the flag --token":                  {token: "mine", want: refused + ": " + advice},
	} {
		file := filepath.Join(t.TempDir(), "kubeconfig")
		t.Setenv("KUBECONFIG", file)
		if tt.kubeconfig != "" {
			mustWrite(t, file, []byte(tt.kubeconfig))
		}
		o := &cmdutil.Options{Kube: genericclioptions.NewConfigFlags(true)}
		o.Kube.BearerToken = &tt.token
		s, err := New(o)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		lease := &v1alpha1.ClusterLease{}
		lease.Namespace = "team-a"
		err = s.AuthorizeLease(t.Context(), lease)
		if !errors.Is(err, errNoPermission) || !strings.HasPrefix(err.Error(), tt.want) {
			t.Errorf("%s: got %v, want %q", name, err, tt.want)
		}
	}
}

// refusingClusterOfThisPod sets what the kubelet gives a pod, for an API server that allows nothing. It returns its URL.
func refusingClusterOfThisPod(t *testing.T) string {
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprint(w, `{"status": {"allowed": false}}`)
	}))
	t.Cleanup(server.Close)
	host, port, _ := net.SplitHostPort(server.Listener.Addr().String())
	t.Setenv("KUBERNETES_SERVICE_HOST", host)
	t.Setenv("KUBERNETES_SERVICE_PORT", port)
	mustWrite(t, cmdutil.PodToken, []byte("token"))
	certificate := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	mustWrite(t, filepath.Join(filepath.Dir(cmdutil.PodToken), "ca.crt"), certificate)
	return server.URL
}

func mustWrite(t *testing.T, file string, content []byte) {
	t.Helper()
	err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, content, 0o600))
	if err != nil {
		t.Fatal(err)
	}
}
