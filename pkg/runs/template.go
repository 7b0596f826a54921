package runs

import (
	"encoding/json"
	"fmt"
	"strings"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// applyTemplate places a run's pods and tells its steps what to add to their objects: the labels and annotations
// of t, and the fields of forSteps. Tekton copies a run's annotations to its pods, so no Pipeline has to forward a param.
func applyTemplate(run *pipelinev1.PipelineRun, t *v1alpha1.ChildTemplate, forSteps v1alpha1.ClusterTemplate) error {
	if forSteps.PriorityClassName != "" {
		run.Spec.TaskRunTemplate.PodTemplate.PriorityClassName = &forSteps.PriorityClassName
	}
	if t != nil {
		forSteps.Labels, forSteps.Annotations = t.Labels, t.Annotations
		place(run, t.StepPlacement)
		if queue := t.Labels[guestcluster.QueueLabel]; queue != "" {
			metav1.SetMetaDataLabel(&run.ObjectMeta, guestcluster.QueueLabel, string(queue))
		}
	}
	encoded, err := json.Marshal(forSteps)
	if err != nil {
		return fmt.Errorf("encode template: %w", err)
	}
	if string(encoded) != "{}" {
		metav1.SetMetaDataAnnotation(&run.ObjectMeta, guestcluster.TemplateAnnotation, escapeVariables(encoded))
	}
	return nil
}

// place leaves unset fields nil, so that Tekton's default pod template applies to them.
func place(run *pipelinev1.PipelineRun, p *v1alpha1.Placement) {
	if p == nil {
		return
	}
	pod := run.Spec.TaskRunTemplate.PodTemplate
	if len(p.NodeSelector) > 0 {
		pod.NodeSelector = map[string]string{}
	}
	for key, value := range p.NodeSelector {
		pod.NodeSelector[key] = string(value)
	}
	for _, t := range p.Tolerations {
		pod.Tolerations = append(pod.Tolerations, corev1.Toleration(t))
	}
}

// escapeVariables hides $(...) in JSON from Tekton and the kubelet, which expand it in params and arguments.
func escapeVariables(encoded []byte) string {
	return strings.ReplaceAll(string(encoded), "$", fmt.Sprintf(`\u%04x`, '$'))
}
