package runs

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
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
			embed(task, tasks[task.TaskRef.Name].DeepCopy())
			renameParams(task, outer)
		} else if !task.TaskSpec.IsCustomTask() {
			renameParams(task, nil) // The author of a taskSpec expects the Pipeline's params to reach it.
		}
		if task.TaskSpec != nil {
			stripTask(&task.TaskSpec.TaskSpec)
		}
		bound(task, limit)
	}
}

// embed replaces a task's taskRef with the named Task's spec, labels and annotations.
func embed(task *pipelinev1.PipelineTask, named *pipelinev1.Task) {
	delete(named.Annotations, corev1.LastAppliedConfigAnnotation)
	task.TaskRef, task.TaskSpec = nil, &pipelinev1.EmbeddedTask{
		Metadata: pipelinev1.PipelineTaskMetadata{Labels: named.Labels, Annotations: named.Annotations},
		// In an embedded Task, Tekton would replace this variable with the name of the TaskRun.
		TaskSpec: rewrite(named.Spec, "$(context.task.name)", named.Name),
	}
}

// paramReferences has the beginning of each variable that refers to a param, as it appears in JSON.
var paramReferences = []string{"$(params.%s)", "$(params.%s[", "$(params.%s.", "$(params['%s']", `$(params[\"%s\"]`,
	"$(inputs.params.%s)", "$(inputs.params.%s["}

// renameParams renames the params of an embedded Task that Tekton could confuse with others, to NAME-of-TASK.
// Tekton replaces the Pipeline's params (in outer) inside an embedded Task too, which is harmless if the task forwards
// them. It also validates all embedded Tasks with the first type that a name has, so only strings may share a name.
func renameParams(task *pipelinev1.PipelineTask, outer pipelinev1.ParamSpecs) {
	spec, renamed := &task.TaskSpec.TaskSpec, map[string]bool{}
	for _, p := range task.Params { // The Task need not declare these.
		renamed[p.Name] = p.Value.Type != pipelinev1.ParamTypeString
	}
	for _, p := range spec.Params {
		forwarded := slices.ContainsFunc(task.Params, func(passed pipelinev1.Param) bool {
			return passed.Name == p.Name && passed.Value.StringVal == "$(params."+p.Name+")"
		})
		structured := p.Type == pipelinev1.ParamTypeArray || p.Type == pipelinev1.ParamTypeObject
		renamed[p.Name] = structured || declares(outer, p.Name) && !forwarded
	}
	var pairs []string
	rename := func(name *string) {
		if old := *name; renamed[old] {
			*name += "-of-" + task.Name
			for _, form := range paramReferences {
				pairs = append(pairs, fmt.Sprintf(form, old), fmt.Sprintf(form, *name))
			}
		}
	}
	for i := range spec.Params {
		rename(&spec.Params[i].Name)
	}
	lists := []pipelinev1.Params{task.Params}
	if task.Matrix != nil {
		lists = append(lists, task.Matrix.Params)
		for _, include := range task.Matrix.Include {
			lists = append(lists, include.Params)
		}
	}
	for _, list := range lists {
		for i := range list {
			rename(&list[i].Name)
		}
	}
	*spec = rewrite(*spec, pairs...)
}

// rewrite replaces pairs of old and new text in all fields of a Task, in its JSON form.
func rewrite(spec pipelinev1.TaskSpec, pairs ...string) (rewritten pipelinev1.TaskSpec) {
	encoded, _ := json.Marshal(spec) // The Task was decoded from JSON, and no new text needs escaping.
	_ = json.Unmarshal([]byte(strings.NewReplacer(pairs...).Replace(string(encoded))), &rewritten)
	return rewritten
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
