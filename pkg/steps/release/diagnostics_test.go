package release

import (
	"cmp"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/lessee"
	"opdev.io/guestcluster/pkg/steps/fakeapi"
)

func TestDiagnosticsPrecedeAndNeverPreventTheRelease(t *testing.T) {
	for name, tc := range map[string]struct {
		params diagnosticsParams
		denied bool
		user   string
		want   string
	}{
		"a failed run":         {params: diagnosticsParams{dir: t.TempDir(), runStatus: "Failed"}, want: "/run-uid-a: 8 files"},
		"a successful run":     {params: diagnosticsParams{dir: t.TempDir(), runStatus: "Succeeded"}, want: "released lease"},
		"no workspace":         {want: "released lease"},
		"unwritable workspace": {params: diagnosticsParams{dir: os.DevNull}, want: "not a directory"},
		"an invalid timeout":   {params: diagnosticsParams{dir: t.TempDir(), timeout: "soon"}, want: "param diagnostics-timeout"},
		"a size in millibytes": {params: diagnosticsParams{dir: t.TempDir(), maxSize: "64m"}, want: "such as 64Mi"},
		"an edited kubeconfig": {params: diagnosticsParams{dir: t.TempDir()}, user: "tokenFile: missing", want: "names a file"},
		"no permission":        {params: diagnosticsParams{dir: t.TempDir()}, denied: true, want: "guestcluster-lessee-kubeconfig"},
	} {
		t.Run(name, func(t *testing.T) {
			var out strings.Builder
			r := &Releaser{Progress: &out, diagnostics: tc.params,
				Holder: lessee.Holder{Namespace: "ci", PipelineRun: "build-1", PipelineRunUID: "uid", Slot: "a"}}
			api := boundLease(t, r.Holder, cmp.Or(tc.user, "token: t"))
			api.Fault(func(request *http.Request) int {
				if tc.denied && strings.Contains(request.URL.Path, "/secrets/") {
					return http.StatusForbidden
				}
				return 0
			})
			if err := r.connect(api.Config()); err != nil {
				t.Fatal(err)
			}
			if err := r.Run(t.Context()); err != nil || !released(api) {
				t.Errorf("the lease was not released: %v", err)
			}
			if first, _, _ := strings.Cut(out.String(), "\n"); !strings.Contains(first, tc.want) {
				t.Errorf("the first line lacks %q:\n%s", tc.want, &out)
			}
		})
	}
}

func released(api *fakeapi.Server) bool {
	var lease v1alpha1.ClusterLease
	api.Get(leasePath, &lease)
	return lease.Spec.Release
}

// boundLease serves a lease whose cluster has one object of each kind.
func boundLease(t *testing.T, holder lessee.Holder, user string) *fakeapi.Server {
	api := fakeapi.Start(t)
	guest := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if released(api) {
			t.Error("the cluster was read after its release")
		}
		fmt.Fprint(w, `{"rows":[{"object":{}}]}`)
	}))
	t.Cleanup(guest.Close)
	api.Put(leasePath, &v1alpha1.ClusterLease{
		ObjectMeta: metav1.ObjectMeta{Name: holder.LeaseName(), Namespace: "ci", UID: "lease"},
		Spec:       v1alpha1.ClusterLeaseSpec{HolderRef: holder.Ref()},
		Status:     v1alpha1.ClusterLeaseStatus{Phase: v1alpha1.LeaseBound, APIEndpoint: guest.URL, KubeconfigSecretRef: &v1alpha1.LocalReference{Name: "access"}}})
	ca := base64.StdEncoding.EncodeToString(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: guest.Certificate().Raw}))
	api.Put("/api/v1/namespaces/ci/secrets/access", &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{OwnerReferences: []metav1.OwnerReference{{UID: "lease", Controller: new(true)}}},
		Data: map[string][]byte{"kubeconfig": fmt.Appendf(nil, `{current-context: c, contexts: [{name: c, context: {cluster: c, user: u}}],
  clusters: [{name: c, cluster: {server: %q, certificate-authority-data: %s}}], users: [{name: u, user: {%s}}]}`, guest.URL, ca, user)},
	})
	return api
}
