package runs

import (
	"time"

	"github.com/tektoncd/pipeline/pkg/apis/pipeline/pod"
	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	corev1 "k8s.io/api/core/v1"
)

func inline(pipeline *pipelinev1.Pipeline, tasks map[string]*pipelinev1.Task, l limits) *pipelinev1.PipelineSpec {
	spec := pipeline.Spec.DeepCopy()
	spec.Description = ""
	stripDescriptions(spec.Params)
	for i := range spec.Results {
		spec.Results[i].Description = ""
	}
	inlineTasks(spec.Tasks, spec.Params, tasks, l.tasks)
	inlineTasks(spec.Finally, spec.Params, tasks, l.finally)
	return spec
}

func inlineTasks(list []pipelinev1.PipelineTask, outer pipelinev1.ParamSpecs, tasks map[string]*pipelinev1.Task, limit time.Duration) {
	for i := range list {
		task := &list[i]
		task.Description = ""
		if task.TaskRef != nil {
			embed(task, tasks[task.TaskRef.Name].DeepCopy(), outer)
		}
		if task.TaskSpec != nil {
			stripTask(&task.TaskSpec.TaskSpec)
		}
		bound(task, limit)
	}
}

// embed replaces a task's taskRef with the named Task's spec, labels and annotations. Tekton lets a param of the
// Pipeline (in outer) override an embedded Task's default of the same name, but not a referenced Task's.
// embed passes such a default explicitly, so that the Task behaves as it would by reference.
func embed(task *pipelinev1.PipelineTask, named *pipelinev1.Task, outer pipelinev1.ParamSpecs) {
	delete(named.Annotations, corev1.LastAppliedConfigAnnotation)
	task.TaskRef, task.TaskSpec = nil, &pipelinev1.EmbeddedTask{
		Metadata: pipelinev1.PipelineTaskMetadata{Labels: named.Labels, Annotations: named.Annotations},
		TaskSpec: named.Spec,
	}
	for _, p := range named.Spec.Params {
		// The Pipeline's params are all strings, and a string does not override the keys of an object param.
		replaceable := p.Default != nil && p.Default.Type != pipelinev1.ParamTypeObject
		if replaceable && declares(outer, p.Name) && !(taskCall{task: task}).passes(p.Name) {
			task.Params = append(task.Params, pipelinev1.Param{Name: p.Name, Value: *p.Default})
		}
	}
}

// stripTask drops texts for people: Tekton copies the spec into the status, and
// the run with its status must stay far below etcd's limit.
func stripTask(spec *pipelinev1.TaskSpec) {
	spec.Description = ""
	stripDescriptions(spec.Params)
	for i := range spec.Results {
		spec.Results[i].Description = ""
	}
}

func stripDescriptions(list pipelinev1.ParamSpecs) {
	for i := range list {
		list[i].Description = ""
	}
}

func podTemplate() *pod.PodTemplate {
	links := false
	return &pod.PodTemplate{
		EnableServiceLinks: &links,
		SecurityContext: &corev1.PodSecurityContext{
			SeccompProfile: &corev1.SeccompProfile{Type: corev1.SeccompProfileTypeRuntimeDefault},
		},
	}
}
