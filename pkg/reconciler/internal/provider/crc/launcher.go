package crc

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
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

// prepareForDrains replaces a spare on a cordoned machine, and marks the launcher pod of a leased cluster.
func (p *Provider) prepareForDrains(ctx context.Context, i *v1alpha1.ClusterInstance) error {
	if i.Spec.ClaimRef == nil {
		return p.Evacuate(ctx, i, launcherLabel, p.vmiStatus(i, "nodeName"))
	}
	return p.MarkPods(ctx, i, func() ([]corev1.Pod, error) { return p.GuestPods(ctx, i, launcherLabel) })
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
