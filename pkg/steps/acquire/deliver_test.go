package acquire

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/step"
)

// boundWithUser stores a bound lease, and an access Secret whose user has these fields.
func (b *bench) boundWithUser(fields string) {
	b.existing(func(lease *v1alpha1.ClusterLease) {
		bind(lease)
		b.api.Put("/api/v1/namespaces/ci/secrets/"+lease.AccessSecretName(), &corev1.Secret{
			ObjectMeta: metav1.ObjectMeta{Name: lease.AccessSecretName(), OwnerReferences: []metav1.OwnerReference{{UID: lease.UID, Controller: new(true)}}},
			Data: map[string][]byte{guestcluster.KubeconfigKey: fmt.Appendf(nil, `{current-context: c, contexts: [{name: c, context: {cluster: c, user: u}}],
  clusters: [{name: c, cluster: {server: %q}}], users: [{name: u, user: {%s}}]}`, lease.Status.APIEndpoint, fields)},
		})
	})
}

func TestWorkspaceGetsNoInvalidKubeconfig(t *testing.T) {
	b := newBench(t)
	b.step.WriteKubeconfig, b.step.KubeconfigDir = true, b.dir
	b.boundWithUser("exec: {command: c}")
	b.start()
	b.ends(step.ExitInfra, "runs a command: exec")
	if _, err := os.Stat(filepath.Join(b.dir, "kubeconfig")); !os.IsNotExist(err) {
		t.Errorf("the kubeconfig was written: %v", err)
	}
}
