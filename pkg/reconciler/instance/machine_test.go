package instance

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	clienttesting "k8s.io/client-go/testing"

	"opdev.io/guestcluster/internal/base/topology"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func crcInstance() *v1alpha1.ClusterInstance {
	i := deleted()
	i.Spec.Type, i.Spec.Template.CRCVersion = v1alpha1.TypeCRC, "4.22.7"
	return i
}

// guest is machine, running machine, volume and claim as KubeVirt and CDI make them.
func guest(i *v1alpha1.ClusterInstance) (machine, running, volume, claim *unstructured.Unstructured) {
	name := i.DerivedName()
	machine = asChild(i, topology.VirtualMachines.GroupVersion(), "VirtualMachine", name)
	_ = unstructured.SetNestedField(machine.Object, "Always", "spec", "runStrategy")
	volume = asChild(i, topology.DataVolumes.GroupVersion(), "DataVolume", name)
	running = asChild(i, topology.VirtualMachineInstances.GroupVersion(), "VirtualMachineInstance", name)
	running.SetOwnerReferences([]metav1.OwnerReference{*metav1.NewControllerRef(machine, machine.GroupVersionKind())})
	_ = unstructured.SetNestedField(running.Object, "Running", "status", "phase")
	claim = asChild(i, corev1.SchemeGroupVersion, "PersistentVolumeClaim", name)
	claim.SetOwnerReferences([]metav1.OwnerReference{*metav1.NewControllerRef(volume, volume.GroupVersionKind())})
	return machine, running, volume, claim
}

func TestMachineGoesBeforeItsDisk(t *testing.T) {
	i := crcInstance()
	machine, running, volume, claim := guest(i)
	running.SetFinalizers([]string{"foregroundDeleteVirtualMachine"})
	running.SetDeletionTimestamp(i.DeletionTimestamp)
	w := newWorld(t, []runtime.Object{i.DeepCopy()}, []runtime.Object{machine, running, volume, claim})
	if err := w.FinalizeKind(w.ctx, i); err == nil || !strings.Contains(deletingText(i), "VirtualMachineInstance "+i.DerivedName()+" (kept by finalizer foregroundDeleteVirtualMachine)") {
		t.Fatalf("got %v, condition Deleting says %q", err, deletingText(i))
	}
	if n := len(deletions(w.dynamic.Actions(), "virtualmachines")); n != 1 {
		t.Errorf("the VirtualMachine was deleted %d times", n)
	}
	if n := len(deletions(w.dynamic.Actions(), "datavolumes")) + len(deletions(w.dynamic.Actions(), "persistentvolumeclaims")); n != 0 {
		t.Errorf("%d disks were deleted below a machine", n)
	}
	if err := w.dynamic.Tracker().Delete(topology.VirtualMachineInstances, "ci", i.DerivedName()); err != nil {
		t.Fatal(err)
	}
	if err := w.FinalizeKind(w.ctx, i); err != nil {
		t.Errorf("the finalizer stays: %v, %q", err, deletingText(i))
	}
	if n := len(deletions(w.dynamic.Actions(), "datavolumes")) + len(deletions(w.dynamic.Actions(), "persistentvolumeclaims")); n != 2 {
		t.Errorf("%d of 2 disks were deleted", n)
	}
}

func TestOnlyOurGuestIsDestroyed(t *testing.T) {
	stranger := func(o *unstructured.Unstructured) { o.SetOwnerReferences(nil) }
	rows := map[string]struct {
		change func(machine, running, volume, claim *unstructured.Unstructured) []runtime.Object
		gone   int
	}{
		"all of it":                              {func(m, r, v, c *unstructured.Unstructured) []runtime.Object { return []runtime.Object{m, r, v, c} }, 4},
		"what garbage collection did not get to": {func(_, r, _, c *unstructured.Unstructured) []runtime.Object { return []runtime.Object{r, c} }, 2},
		"a claim that CDI has handed over": {func(m, _, _, c *unstructured.Unstructured) []runtime.Object {
			c.SetOwnerReferences(m.GetOwnerReferences())
			return []runtime.Object{c}
		}, 1},
		"not a machine of somebody else, nor what runs for it": {func(m, r, v, c *unstructured.Unstructured) []runtime.Object {
			stranger(m)
			stranger(v)
			return []runtime.Object{m, r, v, c}
		}, 0},
		"not what nobody owns": {func(_, r, _, c *unstructured.Unstructured) []runtime.Object {
			stranger(r)
			stranger(c)
			return []runtime.Object{r, c}
		}, 0},
		"not what an object of that name but another kind owns": {func(_, r, _, c *unstructured.Unstructured) []runtime.Object {
			r.SetOwnerReferences([]metav1.OwnerReference{*metav1.NewControllerRef(c, c.GroupVersionKind())})
			return []runtime.Object{r}
		}, 0},
	}
	for name, row := range rows {
		t.Run(name, func(t *testing.T) {
			i := crcInstance()
			m, r, v, c := guest(i)
			w := newWorld(t, []runtime.Object{i.DeepCopy()}, row.change(m, r, v, c))
			if err := w.FinalizeKind(w.ctx, i); err != nil {
				t.Fatalf("%v: %s", err, deletingText(i))
			}
			gone := 0
			for _, kind := range []string{"virtualmachines", "virtualmachineinstances", "datavolumes", "persistentvolumeclaims"} {
				gone += len(deletions(w.dynamic.Actions(), kind))
			}
			if gone != row.gone {
				t.Errorf("%d objects were deleted, want %d", gone, row.gone)
			}
		})
	}
}

func TestAbsentVirtualizationCountsAsGone(t *testing.T) {
	i := crcInstance()
	w := newWorld(t, []runtime.Object{i.DeepCopy()}, nil)
	for _, gvr := range []string{"virtualmachines", "virtualmachineinstances", "datavolumes"} {
		w.dynamic.PrependReactor("*", gvr, func(clienttesting.Action) (bool, runtime.Object, error) {
			return true, nil, notServedError(topology.VirtualMachines)
		})
	}
	if err := w.FinalizeKind(w.ctx, i); err != nil {
		t.Errorf("the finalizer stays: %v", err)
	}
	if _, err := w.tend(w.ctx, i); err == nil || i.IsFailed() {
		t.Error("an API that is not served for a moment loses the guest")
	}
}

func TestHandoffWaitsForAnAbsentAPI(t *testing.T) {
	for kind, resource := range map[v1alpha1.ClusterType]string{v1alpha1.TypeCRC: "virtualmachines", v1alpha1.TypeHCP: "hostedclusters"} {
		i := provisioning()
		i.Spec.Type = kind
		secret := filled(i)
		for _, key := range []string{guestcluster.VMIUIDKey, guestcluster.SSHHostKeyKey, guestcluster.HostedClusterUIDKey} {
			secret.Data[key] = []byte("some")
		}
		w := newWorld(t, []runtime.Object{i}, nil)
		w.dynamic.PrependReactor("get", resource, func(clienttesting.Action) (bool, runtime.Object, error) {
			return true, nil, notServedError(topology.HostedClusters)
		})
		if refused, err := w.provider(i).Verify(w.ctx, i, secret); err == nil || refused != "" {
			t.Errorf("%s: the kubeconfig is refused: %q", kind, refused)
		}
	}
}
