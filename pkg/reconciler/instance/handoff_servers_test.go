package instance

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	kubefake "k8s.io/client-go/kubernetes/fake"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestOnlyAnExternalClusterMayPublishOtherServers(t *testing.T) {
	for exposure, want := range map[v1alpha1.ExposureType]string{v1alpha1.ExposureExternal: "", v1alpha1.ExposureRoute: "direct.test"} {
		i := &v1alpha1.ClusterInstance{ObjectMeta: metav1.ObjectMeta{Namespace: "clusters", Name: "p-0", UID: "i"}}
		i.MarkExposure(exposure, "https://gateway.test")
		i.MarkRun(v1alpha1.RunStatus{Name: "run", UID: "r"})
		secret := &corev1.Secret{ObjectMeta: i.ChildMeta(i.KubeconfigSecretName()), Data: map[string][]byte{
			guestcluster.RunUIDKey: []byte("r"),
			guestcluster.KubeconfigKey: []byte(`{current-context: a, users: [{name: u, user: {token: t}}],
  contexts: [{name: a, context: {cluster: a, user: u}}, {name: b, context: {cluster: b, user: u}}],
  clusters: [{name: a, cluster: {server: "https://gateway.test"}}, {name: b, cluster: {server: "https://direct.test"}}]}`),
		}}
		r := &Reconciler{kube: kubefake.NewClientset(secret)}
		if err := r.removeOtherServers(t.Context(), i, secret); err != nil {
			t.Fatal(err)
		}
		stored, err := r.readHandoff(t.Context(), i)
		if err != nil {
			t.Fatal(err)
		}
		if got := handoffProblem(i, stored); (got == "") != (want == "") || !strings.Contains(got, want) {
			t.Errorf("%s: problem %q, want %q", exposure, got, want)
		}
	}
}
