package crc

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"opdev.io/guestcluster/internal/base/podstate"
	"opdev.io/guestcluster/internal/base/topology"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
)

// launcherLabel is on no other pod of an instance. KubeVirt copies it from the VirtualMachineInstance.
const launcherLabel = guestcluster.EndpointLabel

// checkLauncher names a container that keeps the VM's launcher pod from starting.
func (p *Provider) checkLauncher(ctx context.Context, i *v1alpha1.ClusterInstance) error {
	if p.vmiStatus(i, "phase") != "Scheduling" {
		return nil
	}
	pods, err := p.GuestPods(ctx, i, launcherLabel)
	if apierrors.IsForbidden(err) { // a copy of an older role must not block the instance
		return nil
	}
	// KubeVirt starts the VM when all other containers are ready (pkg/controller/controller.go: IsPodReady).
	awaited := func(container string) bool { return container != "compute" && container != "istio-proxy" }
	for _, pod := range pods {
		holdup := podstate.Holdup(&pod, p.Clock.Now(), awaited)
		if holdup != "" {
			return kit.Waitf(v1alpha1.ReasonRunBlocked, "launcher pod %s %s", pod.Name, holdup)
		}
	}
	return err
}

// overdueLauncher explains a deleted VirtualMachineInstance whose launcher pod does not terminate.
func (p *Provider) overdueLauncher(i *v1alpha1.ClusterInstance) func(context.Context, metav1.Object) string {
	return func(ctx context.Context, _ metav1.Object) string {
		pods, _ := p.GuestPods(ctx, i, launcherLabel) // An error only costs the explanation.
		return podstate.FirstOverdue(pods, p.Clock.Now())
	}
}

// prepareForDrains replaces a spare on a cordoned machine, and marks the launcher pod of a leased cluster.
func (p *Provider) prepareForDrains(ctx context.Context, i *v1alpha1.ClusterInstance) error {
	if i.Spec.ClaimRef == nil {
		machine := p.vmiStatus(i, "nodeName")
		if !p.Nodes.Cordoned(machine) || p.goldenVolumeIsCordoned(ctx, i) {
			return nil
		}
		return p.Evacuate(ctx, i, launcherLabel, machine)
	}
	return p.MarkPods(ctx, i, func() ([]corev1.Pod, error) { return p.GuestPods(ctx, i, launcherLabel) })
}

// goldenVolumeIsCordoned reports whether a replacement might not be cloned, because the bundle's volume was
// provisioned for a machine that is cordoned. The controller cannot read whether the volume is local to it.
func (p *Provider) goldenVolumeIsCordoned(ctx context.Context, i *v1alpha1.ClusterInstance) bool {
	if i.ChosenBundle() == nil {
		return false
	}
	volumes := p.Kube.CoreV1().PersistentVolumeClaims(guestcluster.BundleNamespace)
	golden, err := volumes.Get(ctx, i.ChosenBundle().Name, metav1.GetOptions{})
	return err != nil || p.Nodes.Cordoned(golden.Annotations["volume.kubernetes.io/selected-node"])
}

// vmiStatus returns a field of the cached VirtualMachineInstance's status, or "".
func (p *Provider) vmiStatus(i *v1alpha1.ClusterInstance, field string) string {
	vmi := p.Cached(topology.VirtualMachineInstances, i.Namespace, i.DerivedName())
	if vmi == nil {
		return ""
	}
	value, _, _ := unstructured.NestedString(vmi.Object, "status", field)
	return value
}
