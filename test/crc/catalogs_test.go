//go:build e2e && linux

package crc_test

import (
	"context"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"opdev.io/guestcluster/internal/base/hostedcluster"
	"opdev.io/guestcluster/internal/base/topology"
	"opdev.io/guestcluster/pkg/steps/publishkubeconfig"
)

// catalogWarning runs the fix-up and publish-kubeconfig, and returns the warning that they leave.
func (w *world) catalogWarning() string {
	w.Helper()
	f := w.fixer(enough)
	w.run(f, 0, "")
	p := &publishkubeconfig.Publisher{
		Options: publishkubeconfig.Options{
			Instance: "demo", Namespace: "clusters", KubeconfigSecret: "demo-kubeconfig", IdentityDir: w.dir, APIHost: apiHost,
			RunUID: "run", Timeout: 20 * time.Second,
			APIEndpointPath: filepath.Join(w.TempDir(), "endpoint"), OCPVersionPath: filepath.Join(w.TempDir(), "version"),
		},
		Secrets: f.Secrets, Progress: w.out, Pause: f.Pause,
		Dial: func(ctx context.Context, network, _ string) (net.Conn, error) {
			return (&net.Dialer{}).DialContext(ctx, network, net.JoinHostPort(w.guest.Address, "6443"))
		},
	}
	err := p.Run(w.Context())
	if err != nil {
		w.Fatal(err)
	}
	var secret corev1.Secret
	w.api.Get(secretPath, &secret)
	return string(secret.Data[topology.CatalogWarningKey])
}

func TestAnUnreachableCatalogWarnsUnlessItIsDisabled(t *testing.T) {
	w := newWorld(t, "catalog-unreachable")
	warning := w.catalogWarning()
	if !strings.Contains(warning, "redhat-operators was TRANSIENT_FAILURE, with a pod in ImagePullBackOff") {
		t.Errorf("the warning is %q", warning)
	}
	err := os.WriteFile(filepath.Join(w.dir, hostedcluster.CatalogsKey), []byte("None"), 0o600)
	if err != nil {
		t.Fatal(err)
	}
	warning = w.catalogWarning()
	if warning != "" {
		t.Errorf("without catalogs, the warning is %q", warning)
	}
}
