//go:build integration

package cel_test

import (
	"context"
	"path/filepath"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/test/internal/server"
)

const confirmation = "guestcluster.opdev.io/confirm-deletion"

var dryRun = metav1.DeleteOptions{DryRun: []string{metav1.DryRunAll}}

// deletable is an object whose deletion the tests try without effect.
type deletable struct {
	client dynamic.ResourceInterface
	name   string
}

func crd(name string) deletable {
	return deletable{shared.Dynamic.Resource(apiextensionsv1.SchemeGroupVersion.WithResource("customresourcedefinitions")), name}
}

func core(resource, namespace, name string) deletable {
	return deletable{shared.Dynamic.Resource(corev1.SchemeGroupVersion.WithResource(resource)).Namespace(namespace), name}
}

func (d deletable) patch(t *testing.T, body string) {
	t.Helper()
	_, err := d.client.Patch(t.Context(), d.name, types.MergePatchType, []byte(body), metav1.PatchOptions{})
	must(t, err)
}

// annotate takes a JSON value.
func (d deletable) annotate(t *testing.T, value string) {
	t.Helper()
	d.patch(t, `{"metadata": {"annotations": {"`+confirmation+`": `+value+`}}}`)
}

func (d deletable) expectRefusal(t *testing.T) {
	t.Helper()
	err := d.client.Delete(t.Context(), d.name, dryRun)
	for _, advice := range []string{"apply the same manifests again", "uninstall.sh", confirmation + "=true"} {
		if !apierrors.IsForbidden(err) || !strings.Contains(err.Error(), advice) {
			t.Fatalf("delete %s: got %v, want Forbidden with %q", d.name, err, advice)
		}
	}
}

func awaitDeletionPolicy(t *testing.T) {
	t.Helper()
	eventually(t, "the policy to refuse the deletion of a namespace", func(ctx context.Context) (bool, error) {
		return apierrors.IsForbidden(shared.Kube.CoreV1().Namespaces().Delete(ctx, guestcluster.SystemNamespace, dryRun)), nil
	})
}

func shippedCRDs(t *testing.T) (crds []deletable) {
	files, err := filepath.Glob(filepath.Join(server.Root(), "config", "300-*.yaml"))
	if err != nil || len(files) == 0 {
		t.Fatalf("found no CRDs: %v", err)
	}
	for _, file := range files {
		objects, err := server.ReadFile(file)
		must(t, err)
		crds = append(crds, crd(objects[0].GetName()))
	}
	return crds
}

func TestDeletionNeedsAConfirmation(t *testing.T) {
	awaitDeletionPolicy(t)
	trustedCA := core("configmaps", guestcluster.BundleNamespace, "trusted-ca")
	must(t, trustedCA.client.Delete(t.Context(), trustedCA.name, dryRun)) // it is still empty
	trustedCA.patch(t, `{"data": {"ca-bundle.crt": "mine"}}`)
	for _, d := range append(shippedCRDs(t), trustedCA, core("namespaces", "", guestcluster.SystemNamespace), core("namespaces", "", guestcluster.BundleNamespace)) {
		d.expectRefusal(t)
		d.annotate(t, `"false"`)
		d.expectRefusal(t)
		d.annotate(t, `"true"`)
		if err := d.client.Delete(t.Context(), d.name, dryRun); err != nil {
			t.Errorf("delete %s with the annotation: %v", d.name, err)
		}
		d.annotate(t, "null")
	}
}

// Such a request has no name.
func TestDeletingACollectionOfCRDsIsRefused(t *testing.T) {
	awaitDeletionPolicy(t)
	hosts := crd("hosts." + guestcluster.GroupName)
	if err := hosts.client.DeleteCollection(t.Context(), dryRun, metav1.ListOptions{FieldSelector: "metadata.name=" + hosts.name}); !apierrors.IsForbidden(err) {
		t.Errorf("got %v, want Forbidden", err)
	}
}

func TestOtherDeletionsNeedNoConfirmation(t *testing.T) {
	awaitDeletionPolicy(t)
	namespace := shared.Namespace(t, map[string]string{"app.kubernetes.io/part-of": "guestcluster"})
	_, err := shared.Kube.CoreV1().ConfigMaps(namespace).Create(t.Context(),
		&corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: "trusted-ca"}, Data: map[string]string{"a": "b"}}, metav1.CreateOptions{})
	must(t, err)
	for _, d := range []deletable{
		crd("pipelines.tekton.dev"), core("namespaces", "", namespace), core("configmaps", namespace, "trusted-ca"),
		core("configmaps", guestcluster.SystemNamespace, "config-logging"),
	} {
		if err := d.client.Delete(t.Context(), d.name, dryRun); err != nil {
			t.Errorf("delete %s: %v", d.name, err)
		}
	}
}
