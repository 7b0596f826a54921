package bootvm

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	virtv1 "kubevirt.io/api/core/v1"

	"opdev.io/guestcluster/internal/base/limitrange"
	"opdev.io/guestcluster/pkg/steps/kube"
	"opdev.io/guestcluster/pkg/steps/step"
	"opdev.io/guestcluster/pkg/steps/virt"
)

// fitted returns the VirtualMachine whose pod the namespace's LimitRanges admit.
func (b *Booter) fitted(ctx context.Context) (*virtv1.VirtualMachine, error) {
	vm := b.Build()
	if b.limitRanges == nil { // a Booter that its caller has connected
		return vm, nil
	}
	limits, err := b.limitRanges.List(ctx, "")
	if err != nil && !apierrors.IsForbidden(err) { // a user's own role may lack the permission
		return nil, kube.Classify("list LimitRanges", err, virt.Hint)
	}
	size := limitrange.VM{Cores: int32(b.Cores), Memory: resource.MustParse(b.Memory)}
	domain := &vm.Spec.Template.Spec.Domain
	if request, set := domain.Resources.Requests[corev1.ResourceCPU]; set {
		size.CPURequest = &request
	}
	fit, err := limitrange.Set(limits).FitVM(size)
	if err != nil {
		return nil, step.UserError("%v", err)
	}
	domain.Resources.Requests, domain.Resources.Limits = fit.Resources.Requests, fit.Resources.Limits
	if fit.WithoutConsoleLog {
		domain.Devices.LogSerialConsole = new(false)
	}
	return vm, nil
}
