package broker_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

func TestHostSparesFollowTheLoginOfTheirMirror(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		// The audit of causes does not read Secrets, so it would not know why the last spare is replaced.
		w := newHostWorld(t, broker.NewLab(t), nil)
		w.start()
		t.Cleanup(w.deleteAll)
		secrets := w.server.Kube.CoreV1().Secrets(w.namespace)
		secret := func(mirrorPassword, sourcePassword string) *corev1.Secret {
			config := fmt.Appendf(nil, `{"auths": {"mirror.example.com:5000": {"username": "ci", "password": %q},
				"docker.io": {"username": "owner", "password": %q}}}`, mirrorPassword, sourcePassword)
			data := map[string][]byte{corev1.DockerConfigJsonKey: config}
			return &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: "logins"}, Data: data}
		}
		w.inventory(hostA)
		w.pool(func(s *v1alpha1.ClusterPoolSpec) {
			*s = broker.HostPool(1, 1)
			s.WarmSpares, s.Template.PullSecretRef = 1, &v1alpha1.LocalReference{Name: "logins"}
			s.Template.ImageMirrors = []v1alpha1.ImageMirror{
				{Source: "docker.io", Mirrors: []v1alpha1.ImageLocation{"mirror.example.com:5000"}},
			}
		})
		w.poolCondition(v1alpha1.ConditionProvisioningAllowed, v1alpha1.ReasonInvalidTemplate, "Secret logins does not exist")

		w.wrote(secrets.Create(t.Context(), secret("first-password", "a"), metav1.CreateOptions{}))
		w.identityHas(map[string]string{hostjob.LoginKey(0): "ci:first-password", hostjob.LoginKey(1): ""})
		w.available(1)
		spare := w.slot(0)
		identity, err := secrets.Get(t.Context(), spare.IdentitySecretName(), metav1.GetOptions{})
		w.must(err)
		job := string(identity.Data[hostjob.ProvisionKey])
		if strings.Contains(job, "first-password") || strings.Contains(job, "Y2k6") {
			t.Errorf("the job has the login: %s", job)
		}
		keepsSpare := func(event string) {
			t.Helper()
			time.Sleep(time.Hour)
			now := w.slot(0)
			if now.UID != spare.UID || now.DeletionTimestamp != nil {
				t.Fatalf("%s has replaced the spare", event)
			}
		}

		w.must(secrets.Delete(t.Context(), "logins", metav1.DeleteOptions{}))
		keepsSpare("a missing Secret")
		w.wrote(secrets.Create(t.Context(), secret("first-password", "b"), metav1.CreateOptions{}))
		keepsSpare("a login that hosts do not get")

		w.wrote(secrets.Update(t.Context(), secret("second-password", "b"), metav1.UpdateOptions{}))
		time.Sleep(time.Hour)
		w.identityHas(map[string]string{hostjob.LoginKey(0): "ci:second-password"})
	})
}
