//go:build integration

package broker_test

import (
	"errors"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/internal/base/hostedcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

// TestBundleIsDeletedWhileItIsCloned keeps the volume as long as a pod mounts
// it, says so, and gives the name free afterwards.
func TestBundleIsDeletedWhileItIsCloned(t *testing.T) {
	t.Parallel()
	b := newBundleWorld(t, nil)
	b.start()
	first := b.create(nil)
	b.ready()
	pods := b.server.Kube.CoreV1().Pods(guestcluster.BundleNamespace)
	if _, err := pods.Create(t.Context(), podThatMounts(b.name, b.name), metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	b.delete()
	b.phase(v1alpha1.BundleReady, v1alpha1.ReasonBundleDeleting, "waiting for PersistentVolumeClaim "+b.name+" (kept by finalizer kubernetes.io/pvc-protection)")
	if err := pods.Delete(t.Context(), b.name, now()); err != nil {
		t.Fatal(err)
	}
	b.eventually("the bundle to go", b.gone)
	if second := b.create(nil); second.UID == first.UID {
		t.Error("it is the same bundle")
	}
	b.ready()
}

func TestDeprovisionStateSurvivesForegroundDeletion(t *testing.T) {
	t.Parallel()
	w := running(t, byAttempt(map[string]broker.Act{"deprovision-0": {Hang: true}}))
	w.pool(withDeprovision)
	w.available(1)
	i, secrets := w.slot(0), w.server.Kube.CoreV1().Secrets(w.namespace)
	_, err := secrets.Patch(t.Context(), i.StateSecretName(), types.MergePatchType, []byte(`{"stringData":{"id":"c-17"}}`), metav1.PatchOptions{})
	w.succeeds(err)
	w.succeeds(w.instances.Delete(t.Context(), i.Name, metav1.DeleteOptions{PropagationPolicy: new(metav1.DeletePropagationForeground)}))
	w.succeeds(w.pools.Delete(t.Context(), poolName, metav1.DeleteOptions{}))
	w.onlyRuns(i.DeprovisionRunName(0))
	state, err := secrets.Get(t.Context(), i.StateSecretName(), metav1.GetOptions{})
	if err != nil || string(state.Data["id"]) != "c-17" || len(state.OwnerReferences) > 0 {
		t.Errorf("state %v: %v", state, err)
	}
	w.abandon(i, v1alpha1.ReasonDeprovisioning)
}

func TestHostRemovedWhileLeased(t *testing.T) {
	t.Parallel()
	for name, remove := range map[string]func(*hostWorld){
		"entry": func(w *hostWorld) { w.list() },
		"inventory": func(w *hostWorld) {
			w.must(w.inventories.Delete(w.t.Context(), broker.InventoryName, metav1.DeleteOptions{}))
			w.inventoryIs(v1alpha1.ReasonRemovalPending, "1 host is in use")
		},
		"inventory in the foreground": func(w *hostWorld) {
			w.must(w.inventories.Delete(w.t.Context(), broker.InventoryName, metav1.DeleteOptions{PropagationPolicy: new(metav1.DeletePropagationForeground)}))
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := runningHosts(t, nil)
			w.leased(hostA)
			remove(w)
			h := w.awaitHost(hostA, func(h *v1alpha1.Host) string {
				return conditionLacks(h.Status.Conditions, v1alpha1.ConditionDeleting, v1alpha1.ReasonRemovalPending, nil)
			})
			w.bound("job")
			w.counted(hostA, 1, 0)
			w.release("job")
			broker.Gone[*v1alpha1.Host](t, w.hosts, h)
			if w.lab.Machine(hostA).Claim != nil {
				t.Error("the Host was deleted without a reset")
			}
			if _, err := w.server.Kube.CoreV1().ConfigMaps(w.namespace).Get(t.Context(), h.StateName(), metav1.GetOptions{}); !apierrors.IsNotFound(err) {
				t.Errorf("the state ConfigMap must be deleted with its Host: %v", err)
			}
		})
	}
}

func TestHostOfADeletedNamespaceIsOccupied(t *testing.T) {
	t.Parallel()
	w := runningHosts(t, nil)
	old := newHostWorld(t, w.lab, nil)
	old.start()
	old.leased(hostA)
	namespaces := w.server.Kube.CoreV1().Namespaces()
	namespace, err := namespaces.Get(t.Context(), old.namespace, metav1.GetOptions{})
	w.must(errors.Join(err, namespaces.Delete(t.Context(), old.namespace, metav1.DeleteOptions{})))
	broker.Gone[*corev1.Namespace](t, namespaces, namespace)

	w.request(hostA)
	h := w.hostIs(hostA, v1alpha1.HostUnavailable, v1alpha1.ReasonHostOccupied, "--force-reset")
	w.counted(hostA, 1, 0)
	w.annotate(h, guestcluster.ForceResetAnnotation, h.Spec.MachineID)
	w.bound("job")
	w.counted(hostA, 2, 1)
}

func TestHostedTrustedCA(t *testing.T) {
	t.Parallel()
	w := runningHCP(t, nil)
	source, configMaps := w.corporateCA(), w.server.Kube.CoreV1().ConfigMaps(w.namespace)
	w.pool(hcpPool(0, func(t *v1alpha1.ClusterTemplate) { t.TrustedCARef = &v1alpha1.LocalReference{Name: source.Name} }))
	w.lease(job, nil)
	w.bound(job)
	i := w.slot(0)
	name := hostedcluster.TrustedCAName(i.HostedClusterName())
	if got, err := configMaps.Get(t.Context(), name, metav1.GetOptions{}); err != nil || got.Data["ca-bundle.crt"] != source.Data["root.pem"] {
		t.Errorf("the instance's copy is %v, %v", got.Data, err)
	}
	(&sweepWorld{world: w.world}).keepGarbage()
	w.release(job)
	w.destroyed(i)
	if _, err := configMaps.Get(t.Context(), name, metav1.GetOptions{}); !apierrors.IsNotFound(err) {
		t.Errorf("the instance's copy was not deleted: %v", err)
	}
	if _, err := configMaps.Get(t.Context(), source.Name, metav1.GetOptions{}); err != nil {
		t.Errorf("the user's ConfigMap: %v", err)
	}
}

// The next run has the same name, so its TaskRuns must not meet those of the last one.
func TestRepeatedRunWaitsForTheTaskRunsOfTheLast(t *testing.T) {
	t.Parallel()
	runKinds["reset"].meets(t, runFaults["refused pod"])
}
