//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/util/cert"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

const proxiedHostedPool = `apiVersion: v1
kind: ConfigMap
metadata: {name: %[1]s}
data: {root.pem: %[2]q}
---
apiVersion: guestcluster.opdev.io/v1alpha1
kind: ClusterPool
metadata: {name: %[1]s}
spec:
  type: hcp
  warmSpares: 0
  maxSize: 1
  allowedNamespaces: {matchLabels: {%[3]s: "true"}}
  template:
    releaseImage: quay.io/openshift-release-dev/ocp-release:4.20.5-multi
    nodePoolReplicas: 2
    proxy: {httpsProxy: "http://proxy.invalid:3128"}
    trustedCARef: {name: %[1]s}
    labels: {team: qe}
    vmTolerations: [{key: virt, operator: Exists}]
`

// hostedClusterBehindAProxy is not in the default tier: new credentials show only at the next probe, a minute later.
func hostedClusterBehindAProxy(t *testing.T) {
	t.Parallel()
	const pool = "hcp-proxied"
	ca, _, err := cert.GenerateSelfSignedCertKey("proxy.invalid", nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	if err := rig.ApplyText(t.Context(), poolNamespace, fmt.Sprintf(proxiedHostedPool, pool, ca, ciLabel)); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		removePool(t, poolNamespace, pool)
		_ = rig.Kube.CoreV1().ConfigMaps(poolNamespace).Delete(context.Background(), pool, metav1.DeleteOptions{})
	})
	ns := ciNamespace(t)
	apply := func(more string) {
		if err := rig.ApplyText(t.Context(), ns, `{apiVersion: guestcluster.opdev.io/v1alpha1, kind: ClusterLease, metadata: {name: manual},
  spec: {poolRef: {name: `+pool+`, namespace: `+poolNamespace+`}, ttl: 1h`+more+`}}`); err != nil {
			t.Fatal(err)
		}
	}
	apply("")
	bound := waitLeaseFor(t, ns, "a bound lease", 6*time.Minute, func(l *v1alpha1.ClusterLease) bool { return l.Status.Phase == v1alpha1.LeaseBound })
	i := instanceOf(t, *bound.Status.InstanceRef)
	verifyOAuthServer(t, bound, "oauth-"+string(i.HostedClusterUID())+".apps.rig.test")

	// With these faults the simulator removes nodes that lack the CA or the proxy.
	annotate(t, nodePools, i.HostedClusterName(), "private-ca", "true")
	annotate(t, nodePools, i.HostedClusterName(), "proxy-only", "true")
	annotate(t, hostedClusters, i.HostedClusterName(), "rotate-kubeconfig", "once")
	waitLease(t, ns, "a lease that says CredentialsChanged", func(l *v1alpha1.ClusterLease) bool {
		c := meta.FindStatusCondition(l.Status.Conditions, v1alpha1.ConditionGuestAPIReachable)
		return c != nil && c.Reason == string(v1alpha1.ReasonCredentialsChanged)
	})
	nodes, err := rig.Dynamic.Resource(nodePools).Namespace(poolNamespace).Get(t.Context(), i.HostedClusterName(), metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	if n, _, _ := unstructured.NestedInt64(nodes.Object, "status", "replicas"); n != 2 {
		t.Errorf("%d nodes are left behind the proxy, want 2", n)
	}
	apply(", release: true")
	waitHostedDestroyed(t, *bound.Status.InstanceRef)
}

func verifyOAuthServer(t *testing.T, lease *v1alpha1.ClusterLease, host string) {
	t.Helper()
	access, err := rig.Kube.CoreV1().Secrets(lease.Namespace).Get(t.Context(), lease.AccessSecretName(), metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "kubeconfig")
	if err := os.WriteFile(file, access.Data[guestcluster.KubeconfigKey], 0o600); err != nil {
		t.Fatal(err)
	}
	waitFor(t, "the lease's CAs to verify "+host, func(ctx context.Context) (bool, string) {
		out, err := rig.Exec(ctx, "", "kubectl", "--kubeconfig", file, "--server", "https://"+host, "get", "--raw", "/healthz")
		return err == nil, fmt.Sprint(out, err)
	})
}
