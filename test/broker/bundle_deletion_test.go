package broker_test

import (
	"context"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

func TestBundleIsDeletedWhileItIsPrepared(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		wait, _ := gate(t)
		b := newBundleWorld(t, func(string) prepareAct { return prepareAct{Wait: wait} })
		b.start()
		b.create(nil)
		b.phase(v1alpha1.BundlePreparing, v1alpha1.ReasonBundlePreparing, "is running")
		b.delete()
		b.eventually("the bundle to go", b.gone)
	})
}

// TestForeignObjectsAreNotDeleted leaves what only has the bundle's names.
func TestForeignObjectsAreNotDeleted(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		wait, _ := gate(t)
		b := newBundleWorld(t, func(string) prepareAct { return prepareAct{Wait: wait} })
		secrets := b.server.Kube.CoreV1().Secrets(guestcluster.BundleNamespace)
		name := v1alpha1.BootKeySecretName(b.name)
		labels := map[string]string{guestcluster.BundleLabel: b.name}
		if _, err := secrets.Create(t.Context(), &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: name, Labels: labels}}, metav1.CreateOptions{}); err != nil {
			t.Fatal(err)
		}
		b.start()
		bundle := b.create(nil)
		b.phase(v1alpha1.BundlePreparing, v1alpha1.ReasonBundlePreparing, "is running")
		b.delete()
		broker.Gone[*v1alpha1.CRCBundle](t, b.bundles, bundle)
		if err := secrets.Delete(context.Background(), name, metav1.DeleteOptions{}); err != nil {
			t.Errorf("a Secret that has only our label: %v", err)
		}
	})
}

// now deletes a pod that no kubelet ends.
func now() metav1.DeleteOptions {
	none := int64(0)
	return metav1.DeleteOptions{GracePeriodSeconds: &none}
}

// TestWhatAnEarlierAttemptTookOverGoesToo: steps cannot make the bundle own a
// volume that a person's run had left.
func TestWhatAnEarlierAttemptTookOverGoesToo(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		wait, open := gate(t)
		b := newBundleWorld(t, func(attempt string) prepareAct {
			if attempt == "0" {
				return prepareAct{Wait: wait, Delete: true}
			}
			return prepareAct{Fail: true, ExitCode: 10, Message: "no such bundle"}
		})
		b.start()
		b.create(nil)
		first := b.phase(v1alpha1.BundlePreparing, v1alpha1.ReasonBundlePreparing, "is running").Status.Run
		volume := &corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{Name: b.name, Labels: map[string]string{guestcluster.BundleLabel: b.name},
			Annotations: map[string]string{guestcluster.PrepareRunAnnotation: string(first.UID)}}, Spec: volumeSpec()}
		if _, err := b.server.Kube.CoreV1().PersistentVolumeClaims(guestcluster.BundleNamespace).Create(t.Context(), volume, metav1.CreateOptions{}); err != nil {
			t.Fatal(err)
		}
		open()
		b.phase(v1alpha1.BundleFailed, v1alpha1.ReasonBundleFailed, "no such bundle")
		b.delete()
		b.eventually("the bundle and its volume to go", b.gone)
	})
}
