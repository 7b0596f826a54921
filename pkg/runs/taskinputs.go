package runs

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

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

// shadowedWorkspace returns a check for a name that a referenced Task and the Pipeline give to different workspaces.
// Once the Task is embedded, Tekton mounts the Pipeline's if a step mentions the name, and takes "bound" from it.
// It also fails the run if a step mentions a workspace that the Task does not declare and the run does not bind.
func shadowedWorkspace(entries []v1alpha1.Workspace) func(taskCall) string {
	return func(c taskCall) string {
		if c.task.TaskRef == nil {
			return ""
		}
		used, _ := workspace.FindWorkspacesUsedByTask(*c.spec)
		text, _ := json.Marshal(pipelinev1.TaskSpec{Steps: c.spec.Steps, StepTemplate: c.spec.StepTemplate,
			Sidecars: c.spec.Sidecars, Volumes: c.spec.Volumes})
		for _, w := range c.spec.Workspaces {
			source, passed := c.source(w.Name)
			if !declaresWorkspace(c.pipeline, w.Name) || passed && source == w.Name {
				continue
			}
			readsBound := strings.Contains(string(text), "$(workspaces."+w.Name+".bound)")
			switch bound := c.isBound(w.Name, entries); {
			case !passed && w.Optional && bound && (readsBound || used.Has(w.Name)):
				return fmt.Sprintf("would get the Pipeline's workspace %q: pass it, or rename one of them", w.Name)
			case readsBound && bound != c.isBound(source, entries):
				return fmt.Sprintf(`would take "bound" from the Pipeline's workspace %q: rename one of them`, w.Name)
			}
		}
		for _, name := range used.List() {
			isNamed := func(w pipelinev1.WorkspaceDeclaration) bool { return w.Name == name }
			// Tekton replaces "bound" of the Pipeline's workspaces before it looks for the names that the steps mention.
			rest := strings.ReplaceAll(string(text), "$(workspaces."+name+".bound)", "")
			replaced := declaresWorkspace(c.pipeline, name) && !strings.Contains(rest, "$(workspaces."+name+".")
			source, _ := c.source(name)
			if !slices.ContainsFunc(c.spec.Workspaces, isNamed) && !replaced && !c.isBound(source, entries) {
				return fmt.Sprintf("uses the workspace %q without declaring it: "+
					"correct that name in the Task, or declare it there as optional", name)
			}
		}
		return ""
	}
}

// source names the Pipeline's workspace that the task passes for one of the Task, or else that of the same name.
func (c taskCall) source(name string) (source string, passed bool) {
	for _, w := range c.task.Workspaces {
		if w.Name == name {
			return cmp.Or(w.Workspace, name), true
		}
	}
	return name, false
}

// isBound reports whether a run binds a workspace of the Pipeline.
func (c taskCall) isBound(name string, entries []v1alpha1.Workspace) bool {
	_, listed := entryNamed(entries, name)
	return listed && declaresWorkspace(c.pipeline, name)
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
		for _, name := range c.requiredWorkspaces() {
			source, passed := c.source(name)
			if bound := (passed || used.Has(name)) && c.isBound(source, entries); !bound && len(c.task.When) == 0 {
				return fmt.Sprintf("requires the workspace %q: pass it one that the Pipeline declares and template.workspaces binds", name)
			}
		}
		return ""
	}
}
