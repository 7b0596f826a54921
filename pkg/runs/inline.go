package runs

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/tektoncd/pipeline/pkg/apis/pipeline/pod"
	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/sets"
)

func inline(pipeline *pipelinev1.Pipeline, tasks map[string]*pipelinev1.Task, l limits) *pipelinev1.PipelineSpec {
	spec := pipeline.Spec.DeepCopy()
	spec.Description = ""
	stripDescriptions(spec.Params)
	for i := range spec.Results {
		spec.Results[i].Description = ""
	}
	taken := sets.New(spec.Params.GetNames()...)
	for _, task := range slices.Concat(spec.Tasks, spec.Finally) {
		if task.TaskRef != nil {
			task.TaskSpec = &pipelinev1.EmbeddedTask{TaskSpec: tasks[task.TaskRef.Name].Spec}
		}
		for _, name := range paramNames(&task) {
			taken.Insert(*name)
		}
	}
	inlineTasks(spec.Tasks, spec.Params, taken, tasks, l.tasks)
	inlineTasks(spec.Finally, spec.Params, taken, tasks, l.finally)
	return spec
}

func inlineTasks(list []pipelinev1.PipelineTask, outer pipelinev1.ParamSpecs, taken sets.Set[string],
	tasks map[string]*pipelinev1.Task, limit time.Duration) {
	for i := range list {
		task := &list[i]
		task.Description = ""
		if task.TaskRef != nil {
			embed(task, tasks[task.TaskRef.Name].DeepCopy())
			renameParams(task, outer, taken)
		} else if !task.TaskSpec.IsCustomTask() {
			renameParams(task, nil, taken) // The author of a taskSpec expects the Pipeline's params to reach it.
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

// paramReferences has the beginning of each variable that refers to a param of any type, as it appears in JSON.
var paramReferences = []string{"$(params.%s)", "$(params.%s[", "$(params['%s']", `$(params[\"%s\"]`,
	"$(inputs.params.%s)", "$(inputs.params.%s["}

// renameParams renames the params of an embedded Task that Tekton could confuse with others, to NAME-of-TASK.
// It repeats that suffix until the name is not among the taken ones, which are those of all params in the run.
// Tekton replaces the Pipeline's params (in outer) inside an embedded Task too, which is harmless if the task forwards
// them. It also validates all embedded Tasks with the first type that a name has, so only strings may share a name.
func renameParams(task *pipelinev1.PipelineTask, outer pipelinev1.ParamSpecs, taken sets.Set[string]) {
	spec, renamed, keys := &task.TaskSpec.TaskSpec, map[string]bool{}, map[string][]string{}
	for _, p := range task.Params { // The Task need not declare these.
		renamed[p.Name] = p.Value.Type != pipelinev1.ParamTypeString
		keys[p.Name] = slices.Collect(maps.Keys(p.Value.ObjectVal))
	}
	for _, p := range spec.Params {
		forwarded := slices.ContainsFunc(task.Params, func(passed pipelinev1.Param) bool {
			return passed.Name == p.Name && passed.Value.StringVal == "$(params."+p.Name+")"
		})
		structured := p.Type == pipelinev1.ParamTypeArray || p.Type == pipelinev1.ParamTypeObject
		renamed[p.Name] = structured || declares(outer, p.Name) && !forwarded
		keys[p.Name] = slices.AppendSeq(keys[p.Name], maps.Keys(p.Properties))
	}
	var pairs []string
	newNames := map[string]string{}
	for _, name := range paramNames(task) {
		old := *name
		// Tekton accepts $(params.a.b) for the param a.b only beside a param a, so a.b loses its dot if a is renamed.
		first, _, _ := strings.Cut(old, ".")
		if newNames[old] == "" && (renamed[old] || renamed[first]) {
			if renamed[first] {
				*name = strings.ReplaceAll(old, ".", "-")
			}
			for taken.Has(*name) {
				*name += "-of-" + task.Name
			}
			taken.Insert(*name)
			newNames[old] = *name
			for _, form := range paramReferences {
				pairs = append(pairs, fmt.Sprintf(form, old), fmt.Sprintf(form, *name))
			}
			for _, key := range keys[old] { // Only an object has keys.
				pairs = append(pairs, "$(params."+old+"."+key+")", "$(params."+*name+"."+key+")")
			}
		}
		*name = cmp.Or(newNames[old], old)
	}
	*spec = rewrite(*spec, pairs...)
}

// paramNames returns the name of each param that a task's taskSpec declares, or that the task passes.
func paramNames(task *pipelinev1.PipelineTask) (names []*string) {
	for i := range task.TaskSpec.Params {
		names = append(names, &task.TaskSpec.Params[i].Name)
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
			names = append(names, &list[i].Name)
		}
	}
	return names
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
