package optin

import (
	"context"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/rest"

	"opdev.io/guestcluster/internal/base/limitrange"
	"opdev.io/guestcluster/internal/cli/kubeapi"
)

// LimitRanges reads those of a namespace.
func LimitRanges(ctx context.Context, client rest.Interface, namespace string) (limitrange.Set, error) {
	list, err := kubeapi.List[corev1.LimitRange](ctx, client, corev1.SchemeGroupVersion.WithResource("limitranges"), namespace, "")
	return list.Items, err
}

// FitStep fits the resources that the step of a Task for CI sets. The others follow the namespace's defaults, which can change.
func FitStep(step corev1.ResourceRequirements, limits limitrange.Set) corev1.ResourceRequirements {
	fitted := *step.DeepCopy()
	limits.FitSteps(&fitted)
	unset := func(name corev1.ResourceName) bool {
		_, requested := step.Requests[name]
		_, limited := step.Limits[name]
		return !requested && !limited
	}
	for name := range fitted.Requests {
		if unset(name) {
			delete(fitted.Requests, name)
			delete(fitted.Limits, name)
		}
	}
	return fitted
}

// requiresCPU reports whether a quota refuses a step without CPU values, and no LimitRange supplies them.
func requiresCPU(quotas []corev1.ResourceQuota, limits limitrange.Set) bool {
	var defaults corev1.ResourceRequirements
	limits.FitSteps(&defaults)
	return slices.ContainsFunc(quotas, func(q corev1.ResourceQuota) bool {
		counts := func(key corev1.ResourceName) bool { _, set := q.Spec.Hard[key]; return set }
		countsRequests := counts(corev1.ResourceCPU) || counts(corev1.ResourceRequestsCPU)
		return (countsRequests && defaults.Requests.Cpu().IsZero()) || (counts(corev1.ResourceLimitsCPU) && defaults.Limits.Cpu().IsZero())
	})
}

// setCPU gives the step of a Task what it needs. Only load-image computes much.
func setCPU(step *corev1.ResourceRequirements, task string) {
	request, limit := "10m", "500m"
	if task == "load-image" {
		request, limit = "50m", "2"
	}
	step.Requests[corev1.ResourceCPU], step.Limits[corev1.ResourceCPU] = resource.MustParse(request), resource.MustParse(limit)
}

// fitTask applies FitStep to a Task of the catalog. Each has one step.
func fitTask(task *unstructured.Unstructured, limits limitrange.Set, withCPU bool) error {
	steps, _, err := unstructured.NestedSlice(task.Object, "spec", "steps")
	if err != nil {
		return err
	}
	for _, item := range steps {
		step, _ := item.(map[string]any)
		fields, found, _ := unstructured.NestedMap(step, "computeResources")
		if !found {
			continue
		}
		var resources corev1.ResourceRequirements
		if err = runtime.DefaultUnstructuredConverter.FromUnstructured(fields, &resources); err != nil {
			return err
		}
		if withCPU && resources.Requests != nil && resources.Limits != nil {
			setCPU(&resources, task.GetName())
		}
		if step["computeResources"], err = runtime.DefaultUnstructuredConverter.ToUnstructured(new(FitStep(resources, limits))); err != nil {
			return err
		}
	}
	return unstructured.SetNestedSlice(task.Object, steps, "spec", "steps")
}
