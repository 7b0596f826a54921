package broker_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// TestBadInputs fails instances before anything exists, so that a pool tries
// again with the pauses of its breaker.
func TestBadInputs(t *testing.T) {
	t.Parallel()
	const canary = "Q2FuYXJ5"
	for _, row := range []struct {
		name, secret, key, value string
		reason                   v1alpha1.Reason
		text                     string
	}{
		{"no pull secret", guestcluster.DefaultPullSecret, "", "", v1alpha1.ReasonInvalidPullSecret, "does not exist"},
		{"an empty pull secret", guestcluster.DefaultPullSecret, guestcluster.DockerConfigKey, "", v1alpha1.ReasonInvalidPullSecret, "it is empty"},
		{"another key", guestcluster.DefaultPullSecret, "config.json", canary, v1alpha1.ReasonInvalidPullSecret, "key config.json: it is not JSON"},
		{"no JSON", guestcluster.DefaultPullSecret, guestcluster.DockerConfigKey, canary, v1alpha1.ReasonInvalidPullSecret, "not JSON"},
		{"no auths", guestcluster.DefaultPullSecret, guestcluster.DockerConfigKey, "{}", v1alpha1.ReasonInvalidPullSecret, "no auths"},
		{"an entry without auth", guestcluster.DefaultPullSecret, guestcluster.DockerConfigKey, `{"auths": {"` + canary + `": {}}}`, v1alpha1.ReasonInvalidPullSecret, "neither auth nor credsStore"},
		{"not base64", guestcluster.DefaultPullSecret, guestcluster.DockerConfigKey, `{"auths": {"quay.io": {"auth": "` + canary + `!"}}}`, v1alpha1.ReasonInvalidPullSecret, "not base64"},
		{"no boot key", bootKeySecret, "", "", v1alpha1.ReasonMissingBundleSSHKey, "does not exist"},
		{"another boot key's name", bootKeySecret, "ssh-privatekey", canary, v1alpha1.ReasonMissingBundleSSHKey, "key ssh-privatekey: it is not a private key"},
		{"a malformed boot key", bootKeySecret, guestcluster.BootKeyKey, canary, v1alpha1.ReasonMissingBundleSSHKey, "is not a private key"},
		{"an encrypted boot key", bootKeySecret, guestcluster.BootKeyKey, "-----BEGIN ENCRYPTED PRIVATE KEY-----\n" + canary + "\n-----END ENCRYPTED PRIVATE KEY-----\n", v1alpha1.ReasonMissingBundleSSHKey, "is encrypted: remove the passphrase"},
		{"a public boot key", bootKeySecret, guestcluster.BootKeyKey, "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJtT5hiNnC1W6gGbc8G1bOyOZ8jgvB1q7Cbd4tTfA2oH x", v1alpha1.ReasonMissingBundleSSHKey, "is a public key"},
	} {
		runInMemory(t, row.name, func(t *testing.T) {
			w := runningCRC(t, nil)
			w.replaceSecret(row.secret, row.key, row.value)
			w.pool(crcPool(1))
			i := w.instanceCondition("pool-0", v1alpha1.ConditionReady, row.reason, "Secret "+w.namespace+"/"+row.secret, row.text,
				"kubectl -n "+w.namespace+" create secret generic "+row.secret)
			if i.Status.Phase != v1alpha1.InstanceFailed || i.Status.Run != nil || strings.Contains(i.Status.Failure.Message, canary) {
				t.Errorf("phase %s, run %v, failure %+v", i.Status.Phase, i.Status.Run, i.Status.Failure)
			}
			if left := w.children(t.Context(), i.UID); left != "" {
				t.Error(left)
			}
			w.poolCondition(v1alpha1.ConditionProvisioningHealthy, v1alpha1.ReasonBreakerOpen, string(row.reason))
		})
	}
}

func TestOKDNeedsNoPullSecret(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningCRC(t, nil)
		w.replaceSecret(guestcluster.DefaultPullSecret, "", "")
		w.pool(func(s *v1alpha1.ClusterPoolSpec) {
			crcPool(1)(s)
			s.Template.CRCPreset = v1alpha1.PresetOKD
		})
		w.ready("pool-0")

		named := byHand()
		named.CRCPreset, named.PullSecretRef = v1alpha1.PresetOKD, &v1alpha1.LocalReference{Name: "mine"}
		w.instanceCondition(w.instance(named).Name, v1alpha1.ConditionReady, v1alpha1.ReasonInvalidPullSecret, "/mine does not exist")
	})
}

// replaceSecret leaves none when there is no key.
func (w crcWorld) replaceSecret(name, key, value string) {
	w.t.Helper()
	if err := w.server.Kube.CoreV1().Secrets(w.namespace).Delete(w.t.Context(), name, metav1.DeleteOptions{}); err != nil {
		w.t.Fatal(err)
	}
	if key != "" {
		w.secret(name, key, value)
	}
}

// TestInputsAreCopied proves that a pull secret may go in mid-run, and that
// another name is read.
func TestInputsAreCopied(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningCRC(t, nil)
		w.replaceSecret(guestcluster.DefaultPullSecret, "", "")
		w.secret("mine", corev1.DockerConfigJsonKey, goodPullSecret)
		template := byHand()
		template.PullSecretRef = &v1alpha1.LocalReference{Name: "mine"}
		w.instance(template)
		w.instanceCondition(alone, v1alpha1.ConditionProvisioningAllowed, v1alpha1.ReasonNamespaceEnabled)
		i := w.ready(alone)
		key, err := w.server.Kube.CoreV1().Secrets(w.namespace).Get(t.Context(), bootKeySecret, metav1.GetOptions{})
		if err != nil {
			t.Fatal(err)
		}
		w.wantIdentity(i, string(key.Data[guestcluster.BootKeyKey]))
	})
}

func TestInstanceWaitsForItsBundle(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		g := newBundle(t)
		w := runningCRC(t, nil)
		i := w.instance(g.template())
		w.instanceCondition(alone, v1alpha1.ConditionReady, v1alpha1.ReasonBundleNotReady, g.bundle.Name+" is being prepared")
		lost := "the disk of the storage broke: kubectl delete crcbundle " + g.bundle.Name
		g.mark(func(b *v1alpha1.CRCBundle) { b.MarkLost(lost, metav1.Now()) })
		w.instanceCondition(alone, v1alpha1.ConditionReady, v1alpha1.ReasonBundleFailed, lost)
		if left := w.children(t.Context(), i.UID); left != "" {
			t.Error(left)
		}
		g.ready()
		if i := w.ready(alone); i.Status.CRC.Bundle.VolumeUID != g.volume.UID {
			t.Errorf("bundle is %+v", i.Status.CRC.Bundle)
		}
	})
}

func TestInstanceWithoutABundle(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningCRC(t, nil)
		w.instance(v1alpha1.ClusterTemplate{CRCVersion: "6.0.0"})
		w.instanceCondition(alone, v1alpha1.ConditionReady, v1alpha1.ReasonBundleNotReady, "CRCBundle crc-6.0.0-amd64 does not exist", "ask a cluster administrator to create it")
	})
}

// TestBundleThatChanged has a bundle whose volume is not the one in its status.
func TestBundleThatChanged(t *testing.T) {
	t.Parallel()
	for name, row := range map[string]struct {
		volume string
		text   string
	}{
		"another volume": {"another", "was replaced"},
		"no boot key":    {"", "boot-key does not exist"},
	} {
		runInMemory(t, name, func(t *testing.T) {
			g := newBundle(t)
			g.ready()
			if row.volume != "" {
				g.mark(func(b *v1alpha1.CRCBundle) { b.Status.GoldenVolume.UID = "another" })
			} else if err := serverOf(t).Kube.CoreV1().Secrets(guestcluster.BundleNamespace).Delete(t.Context(), v1alpha1.BootKeySecretName(g.bundle.Name), metav1.DeleteOptions{}); err != nil {
				t.Fatal(err)
			}
			w := runningCRC(t, nil)
			i := w.instance(g.template())
			failed := w.instanceCondition(alone, v1alpha1.ConditionReady, v1alpha1.ReasonBundleChanged, row.text, "kubectl delete crcbundle "+g.bundle.Name)
			if failed.Status.Phase != v1alpha1.InstanceFailed || failed.Status.Run != nil {
				t.Errorf("phase %s, run %v", failed.Status.Phase, failed.Status.Run)
			}
			if left := w.children(t.Context(), i.UID); left != "" {
				t.Error(left)
			}
		})
	}
}

// TestPullSecretIsMended: the breaker that a bad one opened closes at once, and
// a spare that was made with an older one is replaced.
func TestPullSecretIsMended(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningCRC(t, nil)
		w.replaceSecret(guestcluster.DefaultPullSecret, "", "")
		w.pool(crcPool(1))
		w.poolCondition(v1alpha1.ConditionProvisioningHealthy, v1alpha1.ReasonBreakerOpen, string(v1alpha1.ReasonInvalidPullSecret))
		w.secret(guestcluster.DefaultPullSecret, guestcluster.DockerConfigKey, goodPullSecret)
		spare := w.ready("pool-0")
		w.available(1)
		w.replaceSecret(guestcluster.DefaultPullSecret, guestcluster.DockerConfigKey, `{"auths": {"quay.io": {"auth": "dXNlcjpodW50ZXIz"}}}`)
		w.eventually("the spare to be replaced", func(ctx context.Context) string {
			i, err := w.instances.Get(ctx, spare.Name, metav1.GetOptions{})
			if apierrors.IsNotFound(err) {
				return ""
			}
			if err != nil || (i.UID == spare.UID && i.DeletionTimestamp == nil) {
				return fmt.Sprintf("instance %s stays (%v)", spare.Name, err)
			}
			return ""
		})
	})
}
