//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/rigtest"
)

const hcpPool = "hcp-pool"

var (
	hostedClusters = schema.GroupVersionResource{Group: "hypershift.openshift.io", Version: "v1beta1", Resource: "hostedclusters"}
	nodePools      = schema.GroupVersionResource{Group: "hypershift.openshift.io", Version: "v1beta1", Resource: "nodepools"}
)

// TestHostedClusters applies examples/hcp/pool.yaml, then scales it to no spares so
// that each test has the clusters it asks for.
func TestHostedClusters(t *testing.T) {
	if err := rig.ApplyText(t.Context(), poolNamespace, rigtest.PullSecret(guestcluster.DefaultPullSecret)); err != nil {
		t.Fatal(err)
	}
	mayOverlap(t)
	if err := rig.Apply(t.Context(), "", "examples/hcp/rbac.yaml"); err != nil {
		t.Fatal(err)
	}
	noError(t, rig.Apply(t.Context(), "", "examples/hcp/pool.yaml"))
	noError(t, rig.PatchPool(t.Context(), hcpPool, `{"warmSpares":0,"allowedNamespaces":{"matchExpressions":null,"matchLabels":{"`+ciLabel+`":"true"}}}`))
	t.Cleanup(func() { removePool(t, poolNamespace, hcpPool) })
	t.Run("a leased hosted cluster tells what ails it", hostedClusterTellsWhatAilsIt)
	t.Run("behind a proxy, until its credentials change", hostedClusterBehindAProxy)
}

// hostedClusterTellsWhatAilsIt: a node is lost and comes back.
// The deletion that hangs names what keeps it.
func hostedClusterTellsWhatAilsIt(t *testing.T) {
	t.Parallel()
	ns := ciNamespace(t)
	lease := `{apiVersion: guestcluster.opdev.io/v1alpha1, kind: ClusterLease, metadata: {name: manual},
  spec: {poolRef: {name: ` + hcpPool + `, namespace: ` + poolNamespace + `}, ttl: 1h}}`
	if err := rig.ApplyText(t.Context(), ns, lease); err != nil {
		t.Fatal(err)
	}
	bound := waitLeaseFor(t, ns, "a bound lease", 6*time.Minute, func(l *v1alpha1.ClusterLease) bool { return l.Status.Phase == v1alpha1.LeaseBound })
	useGuest(t, ns, bound)
	name := instanceOf(t, *bound.Status.InstanceRef).HostedClusterName()
	if want := "https://console-openshift-console.apps." + name + ".apps.rig.test"; bound.Status.ConsoleURL != want {
		t.Errorf("the lease's consoleURL is %q, want %q", bound.Status.ConsoleURL, want)
	}
	says := func(reason v1alpha1.Reason) {
		t.Helper()
		waitLease(t, ns, "a lease that says "+string(reason), func(l *v1alpha1.ClusterLease) bool {
			for _, c := range l.Status.Conditions {
				if c.Type == v1alpha1.ConditionGuestAPIReachable && c.Reason == string(reason) {
					return true
				}
			}
			return false
		})
	}
	annotate(t, nodePools, name, "lose-node", "true")
	says(v1alpha1.ReasonNodesNotReady)
	annotate(t, nodePools, name, "lose-node", "false")
	says(v1alpha1.ReasonGuestAPIReachable)

	annotate(t, hostedClusters, name, "hang-finalizer", "true")
	if err := rig.ApplyText(t.Context(), ns, strings.Replace(lease, "ttl: 1h", "ttl: 1h, release: true", 1)); err != nil {
		t.Fatal(err)
	}
	waitFor(t, "the deletion to name what keeps it", func(ctx context.Context) (bool, string) {
		i, err := rig.Guest.GuestclusterV1alpha1().ClusterInstances(poolNamespace).Get(ctx, bound.Status.InstanceRef.Name, metav1.GetOptions{})
		if err != nil {
			return false, err.Error()
		}
		text := fmt.Sprintf("%+v", i.Status.Conditions)
		return strings.Contains(text, "service.kubernetes.io/load-balancer-cleanup"), text
	})
	annotate(t, hostedClusters, name, "hang-finalizer", "false")
	waitHostedDestroyed(t, *bound.Status.InstanceRef)
}

// annotate tells the rig's stand-in for HyperShift what to do.
func annotate(t *testing.T, gvr schema.GroupVersionResource, name, fault, value string) {
	t.Helper()
	patch := fmt.Appendf(nil, `{"metadata":{"annotations":{"rig.guestcluster.opdev.io/%s":%q}}}`, fault, value)
	if _, err := rig.Dynamic.Resource(gvr).Namespace(poolNamespace).Patch(t.Context(), name, types.MergePatchType, patch, metav1.PatchOptions{}); err != nil {
		t.Fatal(err)
	}
}

// waitHostedDestroyed also looks for the control plane's namespace, and that
// the user's pull secret is left.
func waitHostedDestroyed(t *testing.T, ref v1alpha1.ObjectReference) {
	t.Helper()
	waitDestroyed(t, ref)
	i := &v1alpha1.ClusterInstance{ObjectMeta: metav1.ObjectMeta{Namespace: ref.Namespace, Name: ref.Name, UID: ref.UID}}
	if _, err := rig.Kube.CoreV1().Namespaces().Get(t.Context(), i.ControlPlaneNamespace(), metav1.GetOptions{}); !apierrors.IsNotFound(err) {
		t.Errorf("namespace %s: %v, want it gone", i.ControlPlaneNamespace(), err)
	}
	if _, err := rig.Kube.CoreV1().Secrets(ref.Namespace).Get(t.Context(), guestcluster.DefaultPullSecret, metav1.GetOptions{}); err != nil {
		t.Errorf("the user's pull secret: %v", err)
	}
}
