package runs

import (
	"cmp"
	"fmt"
	"slices"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	"github.com/tektoncd/pipeline/pkg/workspace"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// taskCall is a task of a Pipeline, with the Task that it runs.
type taskCall struct {
	pipeline *pipelinev1.Pipeline
	task     *pipelinev1.PipelineTask
	spec     *pipelinev1.TaskSpec
}

// callProblem returns the first problem that a check finds. It skips the Tasks that only Tekton can resolve.
func callProblem(p *pipelinev1.Pipeline, tasks map[string]*pipelinev1.Task, checks ...func(taskCall) string) string {
	for _, task := range slices.Concat(p.Spec.Tasks, p.Spec.Finally) {
		call, title := taskCall{pipeline: p, task: &task}, fmt.Sprintf("task %q", task.Name)
		switch ref := task.TaskRef; {
		case task.TaskSpec != nil:
			call.spec = &task.TaskSpec.TaskSpec
		case ref != nil && ref.Resolver == "" && tasks[ref.Name] != nil:
			call.spec, title = &tasks[ref.Name].Spec, fmt.Sprintf("Task %q of %s", ref.Name, title)
		default:
			continue
		}
		for _, check := range checks {
			if problem := check(call); problem != "" {
				return title + " " + problem
			}
		}
	}
	return ""
}

// passes reports whether the task or its matrix passes a param.
func (c taskCall) passes(name string) bool {
	return slices.Concat(c.task.Params, c.task.Matrix.GetAllParams()).ExtractNames().Has(name)
}

// refusal finds a missing param or a wrongly optional workspace. Tekton fails the whole run for these before it starts
// any task, regardless of the run's workspaces and of "when" expressions.
func (c taskCall) refusal() string {
	for _, p := range c.spec.Params {
		if p.Default == nil && !c.passes(p.Name) {
			return fmt.Sprintf("requires the param %q: pass it", p.Name)
		}
	}
	for _, w := range c.task.Workspaces {
		optional := slices.ContainsFunc(c.pipeline.Spec.Workspaces, func(d pipelinev1.PipelineWorkspaceDeclaration) bool {
			return d.Name == w.Workspace && d.Optional
		})
		if optional && slices.Contains(c.requiredWorkspaces(), w.Name) {
			return fmt.Sprintf("requires a workspace that is optional in the Pipeline: remove \"optional\" from %q", w.Workspace)
		}
	}
	return ""
}

// shadowedMatrix finds a matrix param that has the name of a Pipeline param.
// Once the Task is embedded, Tekton would give it the Pipeline's value instead of the matrix's.
func (c taskCall) shadowedMatrix() string {
	for _, p := range c.task.Matrix.GetAllParams() {
		isString := func(d pipelinev1.ParamSpec) bool { return d.Name == p.Name && d.Type != pipelinev1.ParamTypeArray }
		if c.task.TaskRef != nil && slices.ContainsFunc(c.pipeline.Spec.Params, isString) {
			return fmt.Sprintf("would get the Pipeline's param %q in place of its matrix's: rename one of them", p.Name)
		}
	}
	return ""
}

func (c taskCall) requiredWorkspaces() (names []string) {
	for _, w := range c.spec.Workspaces {
		if !w.Optional {
			names = append(names, w.Name)
		}
	}
	return names
}

// unboundWorkspace returns a check for a workspace that a Task requires and that template.workspaces does not bind.
// The check skips a task with a "when" expression, because Tekton fails only if that task actually starts.
func unboundWorkspace(entries []v1alpha1.Workspace) func(taskCall) string {
	return func(c taskCall) string {
		// Tekton gives an embedded Task the Pipeline's workspace of the same name if a step refers to it.
		used, _ := workspace.FindWorkspacesUsedByTask(*c.spec) // Tekton's webhook has refused a malformed variable.
		sources := map[string]string{}
		for name := range used {
			sources[name] = name
		}
		for _, w := range c.task.Workspaces {
			sources[w.Name] = cmp.Or(w.Workspace, w.Name)
		}
		for _, name := range c.requiredWorkspaces() {
			_, listed := entryNamed(entries, sources[name])
			if bound := listed && declaresWorkspace(c.pipeline, sources[name]); !bound && len(c.task.When) == 0 {
				return fmt.Sprintf("requires the workspace %q: pass it one that the Pipeline declares and template.workspaces binds", name)
			}
		}
		return ""
	}
}
