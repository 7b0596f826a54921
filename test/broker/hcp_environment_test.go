package broker_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/util/cert"

	"opdev.io/guestcluster/internal/base/hostedcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/metrics"
	"opdev.io/guestcluster/test/internal/server"
)

// serveClusterKind installs a cluster-scoped kind without a schema, and objects of it.
func serveClusterKind(t *testing.T, group, kind string, objects ...string) {
	t.Helper()
	crd := fmt.Sprintf(`{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: %[3]s.%[1]s},
  spec: {group: %[1]s, scope: Cluster, names: {kind: %[2]s, plural: %[3]s}, versions: [{name: v1, served: true, storage: true,
    schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]}}`, group, kind, strings.ToLower(kind)+"s")
	for _, text := range append([]string{crd}, objects...) {
		object, err := server.Parse(text)
		if err == nil {
			err = shared.Apply(t.Context(), object)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}

func TestHostedNetworks(t *testing.T) {
	t.Parallel()
	serveClusterKind(t, "config.openshift.io", "Network", `{apiVersion: config.openshift.io/v1, kind: Network, metadata: {name: cluster},
  spec: {clusterNetwork: [{cidr: 10.128.0.0/14}, {cidr: "fd01::/48"}], serviceNetwork: [172.30.0.0/16]}}`)
	w := runningHCP(t, nil)
	w.pool(hcpPool(1, func(t *v1alpha1.ClusterTemplate) {
		t.ImageMirrors = []v1alpha1.ImageMirror{{Source: "quay.io/a", Mirrors: []v1alpha1.ImageLocation{"mirror.test/a"}}}
	}))
	w.available(1)
	identity, err := shared.Kube.CoreV1().Secrets(w.namespace).Get(t.Context(), w.slot(0).IdentitySecretName(), metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	for key, want := range map[string]string{
		hostedcluster.PodNetworksKey:        "10.128.0.0/14 fd01::/48",
		hostedcluster.ServiceNetworksKey:    "172.30.0.0/16",
		guestcluster.ImageContentSourcesKey: `[{"source":"quay.io/a","mirrors":["mirror.test/a"]}]`,
	} {
		if got := string(identity.Data[key]); got != want {
			t.Errorf("%s is %q, want %q", key, got, want)
		}
	}
}

// corporateCA creates a ConfigMap for template.trustedCARef.
func (w *world) corporateCA() *corev1.ConfigMap {
	ca, _, err := cert.GenerateSelfSignedCertKey("proxy.test", nil, nil)
	if err != nil {
		w.t.Fatal(err)
	}
	source := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: "corporate"}, Data: map[string]string{"root.pem": string(ca)}}
	if _, err := shared.Kube.CoreV1().ConfigMaps(w.namespace).Create(w.t.Context(), source, metav1.CreateOptions{}); err != nil {
		w.t.Fatal(err)
	}
	return source
}

func TestHostedTrustedCA(t *testing.T) {
	t.Parallel()
	w := runningHCP(t, nil)
	source, configMaps := w.corporateCA(), shared.Kube.CoreV1().ConfigMaps(w.namespace)
	w.pool(hcpPool(0, func(t *v1alpha1.ClusterTemplate) { t.TrustedCARef = &v1alpha1.LocalReference{Name: source.Name} }))
	w.lease(job, nil)
	w.bound(job)
	i := w.slot(0)
	name := hostedcluster.TrustedCAName(i.HostedClusterName())
	if got, err := configMaps.Get(t.Context(), name, metav1.GetOptions{}); err != nil || got.Data["ca-bundle.crt"] != source.Data["root.pem"] {
		t.Errorf("the instance's copy is %v, %v", got.Data, err)
	}
	(&sweepWorld{world: w.world}).keepGarbage()
	w.release(job)
	w.destroyed(i)
	if _, err := configMaps.Get(t.Context(), name, metav1.GetOptions{}); !apierrors.IsNotFound(err) {
		t.Errorf("the instance's copy was not deleted: %v", err)
	}
	if _, err := configMaps.Get(t.Context(), source.Name, metav1.GetOptions{}); err != nil {
		t.Errorf("the user's ConfigMap: %v", err)
	}
}

func TestSweepReportsManagedClusters(t *testing.T) {
	serveClusterKind(t, "cluster.open-cluster-management.io", "ManagedCluster")
	w := newSweepWorld(t)
	// stolostron/hypershift-addon-operator, pkg/agent/auto_import_controller.go,
	// populateManagedClusterData: the HostedCluster's labels, and no owner.
	imported := func(name string, labels map[string]string) left {
		object := w.parse(`{apiVersion: cluster.open-cluster-management.io/v1, kind: ManagedCluster}`, name)
		object.SetNamespace("")
		object.SetLabels(labels)
		l := w.make(object)
		t.Cleanup(func() { _ = shared.Dynamic.Resource(l.gvr).Delete(context.Background(), name, metav1.DeleteOptions{}) })
		return l
	}
	gone := w.born("slot")
	w.force(gone)
	orphan, current := imported("orphan", gone.ChildMeta("").Labels), imported("current", w.born("slot").ChildMeta("").Labels)
	elsewhere := imported("elsewhere", newSweepWorld(t).born("slot").ChildMeta("").Labels)
	foreign := imported("local-cluster", nil)
	w.clock.SetTime(w.clock.Now().Add(2 * plan.SweepAge))
	s := w.sweeper(w.rights(), false, nil)
	w.sweep(s)
	w.sweep(s)
	if n := s.Counts()[metrics.Orphan{Kind: "ManagedCluster", Proof: "label"}]; n != 1 {
		t.Fatalf("%d orphaned ManagedClusters, want 1", n)
	}
	w.want("ManagedClusters", true, orphan, current, elsewhere, foreign)
	w.wantEvents(plan.OrphanFound, 1, orphan)
	w.wantEvents(plan.OrphanFound, 0, current, elsewhere, foreign)
}
