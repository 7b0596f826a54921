//go:build e2e

package logins

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/rigtest"
)

// bundleVersion is that of no other test.
const bundleVersion = "4.22.13"

// bundleProxy follows "Through a proxy or firewall" in docs/pools/bundles.md.
func (w world) bundleProxy(t *testing.T, password string) {
	ctx := t.Context()
	api, err := w.rig.Kube.CoreV1().Services(metav1.NamespaceDefault).Get(ctx, "kubernetes", metav1.GetOptions{})
	must(t, err)
	w.setPodTemplate(t, fmt.Sprintf("env: [{name: HTTPS_PROXY, value: 'http://%s:%s@%s'}, {name: NO_PROXY, value: '%s'}]",
		user, password, w.proxy(), api.Spec.ClusterIP))
	must(t, w.rig.PublishBundle(ctx, bundleVersion))
	proxyLogs := w.watch(t, "access.log")

	bundles := w.rig.Guest.GuestclusterV1alpha1().CRCBundles()
	bundle := &v1alpha1.CRCBundle{ObjectMeta: metav1.ObjectMeta{Name: v1alpha1.BundleName(bundleVersion, "")}}
	bundle.Spec.Version, bundle.Spec.Arch = bundleVersion, v1alpha1.DefaultArch
	_, err = bundles.Create(ctx, bundle, metav1.CreateOptions{})
	must(t, err)
	t.Cleanup(func() {
		_, err := w.rig.Exec(context.Background(), "", "kubectl", "delete", "crcbundle", bundle.Name, "--timeout=3m")
		must(t, err)
	})
	var status v1alpha1.CRCBundleStatus
	must(t, rigtest.Wait(ctx, "the end of the download", 15*time.Minute, func(ctx context.Context) (bool, string, error) {
		live, err := bundles.Get(ctx, bundle.Name, metav1.GetOptions{})
		if err != nil {
			return false, "", err
		}
		status = live.Status
		return status.Phase == v1alpha1.BundleReady || status.Failure != nil, fmt.Sprint(status.Conditions), nil
	}))

	proxyLogs(tunnel(password, "mirror.openshift.com"))
	failure := fmt.Sprintf("%+v", status.Failure)
	checkHidden(t, "the bundle's failure", failure, password)
	switch {
	case password == rightPassword && status.Phase != v1alpha1.BundleReady:
		t.Errorf("the bundle has failed: %s", failure)
	case password == wrongPassword && !strings.Contains(failure, refusedByProxy):
		t.Errorf("the bundle is %s with the failure %s, want %q", status.Phase, failure, refusedByProxy)
	}
}

// setPodTemplate sets Tekton's default pod template, which the rig leaves empty, until the test ends.
func (w world) setPodTemplate(t *testing.T, template string) {
	t.Helper()
	patch := func(value string) {
		_, err := w.rig.Exec(context.Background(), "", "kubectl", "--namespace=tekton-pipelines", "patch", "configmap",
			"config-defaults", "--type=merge", `--patch={"data": {"default-pod-template": `+value+`}}`)
		must(t, err)
	}
	t.Cleanup(func() { patch("null") })
	patch(fmt.Sprintf("%q", template))
}
