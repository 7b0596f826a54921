package catalog

import (
	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	corev1 "k8s.io/api/core/v1"
)

// AddPullSecrets adds the image pull secrets of the controller's settings to a run that has a pod template.
// If the settings have none, those of Tekton's default pod template apply.
func (c *Catalog) AddPullSecrets(run *pipelinev1.PipelineRun) {
	settings, _ := c.settings.Load()
	for _, name := range settings.StepPullSecrets {
		pod := run.Spec.TaskRunTemplate.PodTemplate
		pod.ImagePullSecrets = append(pod.ImagePullSecrets, corev1.LocalObjectReference{Name: name})
	}
}
