package broker_test

import (
	"context"
	"fmt"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/util/cert"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestEgressIsCopiedForEachInstance(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := running(t, nil)
		w.pool(func(s *v1alpha1.ClusterPoolSpec) {
			s.MaxSize = 1
			s.Template.Proxy = &v1alpha1.Proxy{HTTPSProxy: "http://proxy.example.com:3128"}
			s.Template.TrustedCARef = &v1alpha1.LocalReference{Name: "ca"}
			s.Template.ImageMirrors = []v1alpha1.ImageMirror{{Source: "quay.io", Mirrors: []v1alpha1.ImageLocation{"mirror.example.com"}}}
		})
		configMaps := w.server.Kube.CoreV1().ConfigMaps(w.namespace)
		// In the second round, another CA replaces the spare.
		for round := range int32(2) {
			if round > 0 {
				w.wake(w.slot(0).Name)
			}
			pool := w.poolCondition(v1alpha1.ConditionProvisioningAllowed, v1alpha1.ReasonInvalidTemplate, "kubectl create configmap")
			if pool.Status.TotalInstances != round || pool.Status.TerminatingInstances > 0 {
				t.Fatalf("without the ConfigMap, round %d has status %+v", round, pool.Status)
			}
			ca, _, err := cert.GenerateSelfSignedCertKey("example.com", nil, nil)
			if err != nil {
				t.Fatal(err)
			}
			saved := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: "ca"}, Data: map[string]string{"company.pem": "\ufeff" + string(ca)}}
			if _, err := configMaps.Create(t.Context(), saved, metav1.CreateOptions{}); err != nil {
				t.Fatal(err)
			}
			w.identityHas(map[string]string{
				"ca-bundle.crt": string(ca), "https-proxy": "http://proxy.example.com:3128",
				"image-mirrors.json": `[{"source":"quay.io","mirrors":["mirror.example.com"]}]`,
			})
			w.available(1)
			if err := configMaps.Delete(t.Context(), "ca", metav1.DeleteOptions{}); err != nil {
				t.Fatal(err)
			}
		}
	})
}

func (w *world) identityHas(want map[string]string) {
	w.t.Helper()
	w.eventually("the identity Secret", func(ctx context.Context) string {
		identity, err := w.server.Kube.CoreV1().Secrets(w.namespace).Get(ctx, w.slot(0).IdentitySecretName(), metav1.GetOptions{})
		if err != nil {
			return err.Error()
		}
		for key, value := range want {
			if string(identity.Data[key]) != value {
				return fmt.Sprintf("key %s is %q", key, identity.Data[key])
			}
		}
		return ""
	})
}
