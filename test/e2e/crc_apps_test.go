//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/rigtest"
)

// TestCRCApps applies examples/crc/apps-pool.yaml. Its run logs in as kubeadmin before the instance is Ready.
func TestCRCApps(t *testing.T) {
	const pool = "crc-apps-pool"
	ctx, ns := t.Context(), ciNamespace(t)
	noError(t, rig.ApplyText(ctx, poolNamespace, rigtest.PullSecret(guestcluster.DefaultPullSecret)))
	noError(t, rig.ApplyText(ctx, "", strings.Replace(example(t, "crc/apps-pool.yaml", ns), "[ci]", "["+ns+"]", 1)))
	t.Cleanup(func() { removePool(t, poolNamespace, pool) })
	lease := `{apiVersion: guestcluster.opdev.io/v1alpha1, kind: ClusterLease, metadata: {name: manual},
  spec: {poolRef: {name: ` + pool + `, namespace: ` + poolNamespace + `}, ttl: 1h, release: %t}}`
	noError(t, rig.ApplyText(ctx, ns, fmt.Sprintf(lease, false)))
	bound := waitLeaseFor(t, ns, "a bound lease", 15*time.Minute, func(l *v1alpha1.ClusterLease) bool { return l.Status.Phase == v1alpha1.LeaseBound })
	domain, ok := strings.CutPrefix(bound.Status.ConsoleURL, "https://console-openshift-console.")
	if !ok {
		t.Fatalf("the lease's consoleURL is %q", bound.Status.ConsoleURL)
	}

	access, err := rig.Kube.CoreV1().Secrets(ns).Get(ctx, bound.AccessSecretName(), metav1.GetOptions{})
	noError(t, err)
	kubeconfig := filepath.Join(t.TempDir(), "kubeconfig")
	noError(t, os.WriteFile(kubeconfig, access.Data[guestcluster.KubeconfigKey], 0o600))
	prints := func(want string, args ...string) {
		t.Helper()
		waitFor(t, want, func(ctx context.Context) (bool, string) {
			out, err := rig.Exec(ctx, "", append([]string{"kubectl", "--kubeconfig", kubeconfig}, args...)...)
			return err == nil && strings.Contains(out, want), fmt.Sprint(out, err)
		})
	}
	prints("OpenShift console", "--server", bound.Status.ConsoleURL, "get", "--raw", "/")
	prints("host: shop-default."+domain, "apply", "-o", "yaml", "-f", filepath.Join(rig.Root, "test/crc/testdata/route.yaml"))
	prints("gitVersion", "--server", "https://shop-default."+domain, "get", "--raw", "/version")

	noError(t, rig.ApplyText(ctx, ns, fmt.Sprintf(lease, true)))
	waitCRCDestroyed(t, *bound.Status.InstanceRef)
}
