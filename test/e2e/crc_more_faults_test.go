//go:build e2e

package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/rand"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/rigtest"
)

// TestCRCSources groups what may run side by side: each has a pool or bundles of its own.
func TestCRCSources(t *testing.T) {
	t.Run("a cluster from a disk image and its key", clusterFromADiskImage)
	t.Run("the query of a bundle's URL is shown nowhere", queriesStayHidden)
}

// clusterFromADiskImage is the path without a public bundle, up to a lease, with a private CA and a class that CDI does not know.
func clusterFromADiskImage(t *testing.T) {
	t.Parallel()
	const pool, keySecret = "e2e-manual", "e2e-boot-key"
	key, err := rig.BootKey()
	if err != nil {
		t.Fatal(err)
	}
	secrets := rig.Kube.CoreV1().Secrets(poolNamespace)
	secret := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: keySecret}, Data: map[string][]byte{guestcluster.BootKeyKey: key}}
	if _, err := secrets.Create(t.Context(), secret, metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := secrets.Delete(context.Background(), keySecret, metav1.DeleteOptions{}); err != nil {
			t.Error(err)
		}
	})
	if err := rig.ApplyText(t.Context(), poolNamespace, rigtest.PullSecret(guestcluster.DefaultPullSecret)); err != nil {
		t.Fatal(err)
	}
	yaml := strings.ReplaceAll(crcPoolYAML, crcPool, pool)
	yaml, _, _ = strings.Cut(yaml, "  template:")
	yaml += "  template:\n    releaseImage: https://mirror.rig.test/crc-" + crcVersion + ".qcow2\n    bundleSSHKeyRef: {name: " + keySecret + "}\n" +
		"    storageClassName: rig-hostpath\n    trustedCARef: {name: " + mirrorCA(t) + "}\n"
	if err := rig.ApplyText(t.Context(), "", yaml); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { removePool(t, poolNamespace, pool) })

	ns := ciNamespace(t)
	lease := `{apiVersion: guestcluster.opdev.io/v1alpha1, kind: ClusterLease, metadata: {name: manual},
  spec: {poolRef: {name: ` + pool + `, namespace: ` + poolNamespace + `}, ttl: 1h}}`
	if err := rig.ApplyText(t.Context(), ns, lease); err != nil {
		t.Fatal(err)
	}
	bound := waitLeaseFor(t, ns, "a bound lease", 10*time.Minute, func(l *v1alpha1.ClusterLease) bool { return l.Status.Phase == v1alpha1.LeaseBound })
	checkCRCAccess(t, ns, bound)
	useGuest(t, ns, bound)
	credentials := append(canaries(t, ns, bound), crcCanaries(t, bound)...)
	checkProvisioningLogs(t, bound, credentials)
	checkNoCanary(t, ns, credentials)
	err = rig.Guest.GuestclusterV1alpha1().ClusterLeases(ns).Delete(t.Context(), bound.Name, metav1.DeleteOptions{})
	if err != nil {
		t.Fatal(err)
	}
	waitCRCDestroyed(t, *bound.Status.InstanceRef)
}

// mirrorCA stores the mirror's CA beside the pools, and returns the ConfigMap's name.
func mirrorCA(t *testing.T) string {
	t.Helper()
	ca, err := rig.Authority()
	if err != nil {
		t.Fatal(err)
	}
	configMaps := rig.Kube.CoreV1().ConfigMaps(poolNamespace)
	stored := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: "e2e-mirror-ca"}, Data: map[string]string{"ca.crt": string(ca)}}
	if _, err := configMaps.Create(t.Context(), stored, metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := configMaps.Delete(context.Background(), stored.Name, metav1.DeleteOptions{}); err != nil {
			t.Error(err)
		}
	})
	return stored.Name
}

// queriesStayHidden prepares a bundle that fails and one that reports progress. A query may be a credential.
func queriesStayHidden(t *testing.T) {
	t.Parallel()
	const unavailable, slow = "4.97.12", "4.97.6"
	canary := "canary" + rand.String(10) // Events of the last run are still there
	signed := "https://mirror.rig.test/pub/cgw/crc/bundles/openshift/%[1]s/crc_libvirt_%[1]s_amd64.crcbundle?X-Signature=" + canary
	for _, version := range []string{unavailable, slow} {
		makeBundle(t, version, fmt.Sprintf(signed, version))
	}
	checkFailure(t, preparedBundle(t, unavailable).Status.Failure, "create-golden-volume", 11, "gave up after 10 tries", "503")
	if b := preparedBundle(t, slow); b.Status.Phase != v1alpha1.BundleReady {
		t.Errorf("bundle is %s: %+v", b.Status.Phase, b.Status.Failure)
	}
	checkNoQuery(t, canary)
}

// checkNoQuery reads what is told about bundles: status, Events and logs.
func checkNoQuery(t *testing.T, canary string) {
	t.Helper()
	bundles, err := rig.Guest.GuestclusterV1alpha1().CRCBundles().List(t.Context(), metav1.ListOptions{})
	if err != nil {
		t.Fatal(err)
	}
	events, err := rig.Kube.CoreV1().Events(metav1.NamespaceAll).List(t.Context(), metav1.ListOptions{})
	if err != nil {
		t.Fatal(err)
	}
	told := map[string]string{
		"a log of a step":     podLogs(t, guestcluster.BundleNamespace),
		"a log of the system": podLogs(t, guestcluster.SystemNamespace),
	}
	for _, b := range bundles.Items {
		text, err := json.Marshal(b.Status)
		if err != nil {
			t.Fatal(err)
		}
		told["the status of "+b.Name] = string(text)
	}
	for _, e := range events.Items {
		told["an Event of "+e.InvolvedObject.Name] += e.Message
	}
	if !strings.Contains(told["a log of a step"], "mirror.rig.test") {
		t.Error("no log names the mirror: were logs read?")
	}
	for where, text := range told {
		if strings.Contains(text, canary) {
			t.Errorf("%s has the query of a URL", where)
		}
	}
}

func checkFailure(t *testing.T, f *v1alpha1.FailureStatus, task string, code int32, says ...string) {
	t.Helper()
	if f == nil || f.Task != task || f.Step != task || f.ExitCode != code || f.Run == "" {
		t.Fatalf("failure is %+v, want task %s with exit code %d", f, task, code)
	}
	for _, word := range says {
		if !strings.Contains(f.Message, word) {
			t.Errorf("message %q does not say %q", f.Message, word)
		}
	}
}

func makeBundle(t *testing.T, version, url string) {
	t.Helper()
	bundle := &v1alpha1.CRCBundle{
		ObjectMeta: metav1.ObjectMeta{Name: v1alpha1.BundleName(version, "")},
		Spec:       v1alpha1.CRCBundleSpec{Version: version, Arch: v1alpha1.DefaultArch, BundleURL: url},
	}
	if _, err := rig.Guest.GuestclusterV1alpha1().CRCBundles().Create(t.Context(), bundle, metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { removeBundle(t, version) })
}

// preparedBundle waits for the end of a bundle's preparation.
func preparedBundle(t *testing.T, version string) *v1alpha1.CRCBundle {
	t.Helper()
	var b *v1alpha1.CRCBundle
	waitFor(t, "the end of the preparation", func(ctx context.Context) (bool, string) {
		var err error
		if b, err = rig.Guest.GuestclusterV1alpha1().CRCBundles().Get(ctx, v1alpha1.BundleName(version, ""), metav1.GetOptions{}); err != nil {
			return false, err.Error()
		}
		return b.Status.Phase == v1alpha1.BundleFailed || b.Status.Phase == v1alpha1.BundleReady, fmt.Sprintf("%+v", b.Status)
	})
	return b
}

func remove(t *testing.T, i *v1alpha1.ClusterInstance) {
	t.Helper()
	err := rig.Guest.GuestclusterV1alpha1().ClusterInstances(i.Namespace).Delete(t.Context(), i.Name, metav1.DeleteOptions{})
	if err != nil {
		t.Fatal(err)
	}
}
