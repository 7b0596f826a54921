package check

import (
	"cmp"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"opdev.io/guestcluster/internal/base/limitrange"
	"opdev.io/guestcluster/internal/cli/kubeapi"
	"opdev.io/guestcluster/internal/host/podjob"
	"opdev.io/guestcluster/internal/host/podnode"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

const (
	trialName = "guestcluster-check"
	// trialNodeImage stands for the image of a pool that does not exist yet.
	trialNodeImage = "docker.io/kindest/node:v1.35.0"
)

// transferPod is the default size of CDI's pods (pkg/controller/config-controller.go in containerized-data-importer).
var transferPod = sized("100m", "60M", "750m", "600M")

func sized(cpuRequest, memoryRequest, cpuLimit, memoryLimit string) corev1.ResourceRequirements {
	return corev1.ResourceRequirements{
		Requests: corev1.ResourceList{corev1.ResourceCPU: resource.MustParse(cpuRequest), corev1.ResourceMemory: resource.MustParse(memoryRequest)},
		Limits:   corev1.ResourceList{corev1.ResourceCPU: resource.MustParse(cpuLimit), corev1.ResourceMemory: resource.MustParse(memoryLimit)},
	}
}

// trialPod has an owner, because policies often refuse a pod without one.
func trialPod(template *v1alpha1.ChildTemplate, labels map[string]string, owner schema.GroupVersionKind, spec corev1.PodSpec) *corev1.Pod {
	reference := metav1.OwnerReference{APIVersion: owner.GroupVersion().String(), Kind: owner.Kind, Name: trialName, UID: trialName, Controller: new(true)}
	return &corev1.Pod{
		APIVersion: "v1", Kind: "Pod",
		ObjectMeta: template.Meta(metav1.ObjectMeta{Name: trialName, Labels: labels, OwnerReferences: []metav1.OwnerReference{reference}}),
		Spec:       spec,
	}
}

// typicalStep is the pod of a provisioning step, as the controller fits it.
func typicalStep(image string, template *v1alpha1.ChildTemplate, limits limitrange.Set) *corev1.Pod {
	resources := sized("10m", "32Mi", "500m", "128Mi")
	limits.FitSteps(&resources)
	return stepPod(image, resources, template)
}

func stepPod(image string, resources corev1.ResourceRequirements, template *v1alpha1.ChildTemplate) *corev1.Pod {
	labels := map[string]string{guestcluster.ManagedByLabel: "tekton-pipelines"}
	for _, key := range []string{"pipeline", "pipelineRun", "pipelineTask", "taskRun"} {
		labels["tekton.dev/"+key] = trialName
	}
	pod := trialPod(template, labels, kubeapi.TaskRuns.GroupVersion().WithKind("TaskRun"), corev1.PodSpec{
		RestartPolicy:   corev1.RestartPolicyNever,
		SecurityContext: &corev1.PodSecurityContext{SeccompProfile: &corev1.SeccompProfile{Type: corev1.SeccompProfileTypeRuntimeDefault}},
		Containers: []corev1.Container{{
			Name: "step", Image: image, Resources: resources,
			SecurityContext: &corev1.SecurityContext{
				RunAsNonRoot: new(true), AllowPrivilegeEscalation: new(false), ReadOnlyRootFilesystem: new(true),
				Capabilities: &corev1.Capabilities{Drop: []corev1.Capability{"ALL"}},
			},
		}},
	})
	if template != nil && template.StepPlacement != nil {
		podnode.Schedule(&pod.Spec, *template.StepPlacement)
	}
	return pod
}

// nodePod is the pod of a control plane, as the controller creates it.
func nodePod(t *v1alpha1.ClusterTemplate, limits limitrange.Set) *corev1.Pod {
	t = t.DeepCopy()
	t.Pod = cmp.Or(t.Pod, &v1alpha1.PodTemplate{Image: trialNodeImage})
	labels := map[string]string{guestcluster.ManagedByLabel: guestcluster.ManagedBy, guestcluster.InstanceLabel: trialName, guestcluster.NodeLabel: "0"}
	pod := trialPod(t.Children(), labels, v1alpha1.SchemeGroupVersion.WithKind("ClusterInstance"), podnode.Spec(podjob.New(t), 0))
	podnode.Place(&pod.Spec, t)
	_ = limits.FitNode(&pod.Spec.Containers[0].Resources) // size reports a maximum that is too low
	return pod
}
