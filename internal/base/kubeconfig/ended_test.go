package kubeconfig

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"k8s.io/client-go/discovery"
	"k8s.io/client-go/tools/clientcmd"
)

// client-go uses the pod's own cluster if the kubeconfig is empty, or has only the defaults of kubectl.
// kube-rs, and many programs, do so if it does not load.
func TestAnEndedKubeconfigFailsWithItsMessage(t *testing.T) {
	const message = `lease ci/run-0123456789 has ended: InstanceLost: step "boot": exit code 1`
	raw, path := Ended(message), filepath.Join(t.TempDir(), "kubeconfig")
	if err := os.WriteFile(path, raw, 0o600); err != nil {
		t.Fatal(err)
	}
	rules, defaults := &clientcmd.ClientConfigLoadingRules{ExplicitPath: path}, clientcmd.ClusterDefaults
	overrides := &clientcmd.ConfigOverrides{ClusterDefaults: defaults}
	config, err := clientcmd.NewNonInteractiveDeferredLoadingClientConfig(rules, overrides).ClientConfig()
	if err != nil {
		t.Fatal(err)
	}
	// Go sends no query for a name with a label of more than 63 characters.
	if config.Proxy == nil {
		t.Fatal("a proxy from the environment would answer, and hide the message")
	}
	proxy, err := config.Proxy(nil)
	if err != nil || proxy.Port() == "" {
		t.Errorf("the proxy is %v (%v); without a port, fabric8 complains of that and hides the message", proxy, err)
	}
	_, err = discovery.NewDiscoveryClientForConfigOrDie(config).ServerVersion()
	const want = "lookup lease-ci-run-0123456789-has-ended-InstanceLost-step-boot-exit-code-1.invalid: no such host"
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want an error with %q", err, want)
	}
	if got := EndedMessage(raw); got != message {
		t.Errorf("EndedMessage returns %q", got)
	}
}
