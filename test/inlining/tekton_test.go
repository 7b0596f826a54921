package inlining

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	pipelineruns "github.com/tektoncd/pipeline/pkg/reconciler/pipelinerun/resources"
	"github.com/tektoncd/pipeline/pkg/reconciler/taskrun"
	taskruns "github.com/tektoncd/pipeline/pkg/reconciler/taskrun/resources"
	"github.com/tektoncd/pipeline/pkg/workspace"
	corev1 "k8s.io/api/core/v1"
	"knative.dev/pkg/apis"
)

// The functions of this file call Tekton's exported code in the order of its unexported functions, which their comments
// name. Compare them with pkg/reconciler/pipelinerun/pipelinerun.go and taskrun/taskrun.go when you update Tekton.

// pod is what the containers of one TaskRun get.
type pod struct {
	Task         string
	Steps        []pipelinev1.Step
	StepTemplate *pipelinev1.StepTemplate
	Sidecars     []pipelinev1.Sidecar
	Volumes      []corev1.Volume
	// Secrets has the Secret of each mounted workspace, by its path.
	Secrets map[string]string
}

type admissible interface {
	apis.Defaultable
	apis.Validatable
}

// admit does what Tekton's webhook does. Its validation changes the object, so callers pass a copy. It also panics
// for some params that share a name but not a type.
func admit(ctx context.Context, object admissible) (err error) {
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("the webhook panics: %v", cause)
		}
	}()
	object.SetDefaults(ctx)
	if refusal := object.Validate(ctx); refusal != nil {
		return refusal
	}
	return nil
}

// execute follows the PipelineRun's reconcile and runNextSchedulableTask, for a run in which every task succeeds.
func (e example) execute(ctx context.Context, run *pipelinev1.PipelineRun) ([]pod, error) {
	if err := admit(ctx, run.DeepCopy()); err != nil {
		return nil, err
	}
	spec := cmp.Or(run.Spec.PipelineSpec, &e.Pipeline.Spec).DeepCopy()
	spec.SetDefaults(ctx)
	spec, err := pipelineruns.ApplyParameters(spec, run)
	if err != nil {
		return nil, err
	}
	spec = pipelineruns.ApplyWorkspaces(pipelineruns.ApplyContexts(spec, e.Pipeline.Name, run), run)

	var state pipelineruns.PipelineRunState
	for _, task := range slices.Concat(spec.Tasks, spec.Finally) {
		resolved := &taskruns.ResolvedTask{}
		if task.TaskRef != nil {
			resolved.TaskName, resolved.TaskSpec = task.TaskRef.Name, e.Tasks[task.TaskRef.Name].Spec.DeepCopy()
		} else {
			resolved.TaskSpec = &task.TaskSpec.TaskSpec
		}
		if err := taskrun.ValidateResolvedTask(ctx, task.Params, task.Matrix, resolved); err != nil {
			return nil, err
		}
		state = append(state, &pipelineruns.ResolvedPipelineTask{PipelineTask: &task, ResolvedTask: resolved})
	}
	if err := pipelineruns.ValidateOptionalWorkspaces(spec.Workspaces, state); err != nil {
		return nil, err
	}
	pipelineruns.ApplyPipelineTaskStateContext(state[len(spec.Tasks):], map[string]string{"tasks.status": "Succeeded"})

	var pods []pod
	for _, task := range state {
		taskRuns, err := createTaskRuns(run, task)
		if err != nil {
			return nil, err
		}
		for _, taskRun := range taskRuns {
			started, err := start(ctx, taskRun, task.ResolvedTask)
			if err != nil {
				return nil, err
			}
			pods = append(pods, started)
		}
	}
	return pods, nil
}

// createTaskRuns follows createTaskRuns and createTaskRun.
func createTaskRuns(run *pipelinev1.PipelineRun, t *pipelineruns.ResolvedPipelineTask) ([]*pipelinev1.TaskRun, error) {
	combinations := []pipelinev1.Params{nil}
	if t.PipelineTask.IsMatrixed() {
		combinations = t.PipelineTask.Matrix.FanOut()
	}
	task := pipelineruns.ApplyPipelineTaskContexts(t.PipelineTask, run.Status, &pipelineruns.PipelineRunFacts{})
	bindings, err := bindWorkspaces(run, task, t.ResolvedTask.TaskSpec)
	if err != nil {
		return nil, err
	}
	var list []*pipelinev1.TaskRun
	for _, combination := range combinations {
		taskRun := &pipelinev1.TaskRun{Name: task.Name}
		taskRun.Spec.Params, taskRun.Spec.Workspaces = slices.Concat(combination, task.Params), bindings
		if taskRun.Spec.TaskRef = task.TaskRef; task.TaskRef == nil {
			taskRun.Spec.TaskSpec = t.ResolvedTask.TaskSpec
		}
		list = append(list, taskRun)
	}
	return list, nil
}

// bindWorkspaces follows getTaskrunWorkspaces and propagateWorkspaces.
func bindWorkspaces(
	run *pipelinev1.PipelineRun, task *pipelinev1.PipelineTask, spec *pipelinev1.TaskSpec,
) (bindings []pipelinev1.WorkspaceBinding, err error) {
	sources := map[string]string{}
	if task.TaskSpec != nil {
		used, err := workspace.FindWorkspacesUsedByTask(task.TaskSpec.TaskSpec)
		if err != nil {
			return nil, err
		}
		for name := range used {
			sources[name] = name
		}
	}
	for _, w := range task.Workspaces {
		sources[w.Name] = cmp.Or(w.Workspace, w.Name)
	}
	for name, source := range sources {
		isSource := func(b pipelinev1.WorkspaceBinding) bool { return b.Name == source }
		isOptional := func(d pipelinev1.WorkspaceDeclaration) bool { return d.Name == name && d.Optional }
		if n := slices.IndexFunc(run.Spec.Workspaces, isSource); n >= 0 {
			binding := run.Spec.Workspaces[n]
			binding.Name = name
			bindings = append(bindings, binding)
		} else if !slices.ContainsFunc(spec.Workspaces, isOptional) {
			return nil, fmt.Errorf("the run does not provide the workspace %q to the task %q", source, task.Name)
		}
	}
	return bindings, nil
}

// start follows the TaskRun's prepare and applyParamsContextsResultsAndWorkspaces.
func start(ctx context.Context, run *pipelinev1.TaskRun, task *taskruns.ResolvedTask) (pod, error) {
	spec := task.TaskSpec.DeepCopy()
	for _, binding := range run.Spec.Workspaces {
		named := func(d pipelinev1.WorkspaceDeclaration) bool { return d.Name == binding.Name }
		if run.Spec.TaskSpec != nil && !slices.ContainsFunc(spec.Workspaces, named) {
			spec.Workspaces = append(spec.Workspaces, pipelinev1.WorkspaceDeclaration{Name: binding.Name})
		}
	}
	if err := cmp.Or(
		admit(ctx, run.DeepCopy()),
		taskrun.ValidateResolvedTask(ctx, run.Spec.Params, &pipelinev1.Matrix{}, task),
		taskruns.ValidateParamArrayIndex(spec, run.Spec.Params),
		workspace.ValidateBindings(ctx, spec.Workspaces, run.Spec.Workspaces),
	); err != nil {
		return pod{}, err
	}
	spec = taskruns.ApplyParameters(spec, run, spec.Params...)
	// GetTaskData gives an embedded Task the name of its TaskRun.
	spec = taskruns.ApplyContexts(spec, cmp.Or(task.TaskName, run.Name), run)
	volumes := workspace.CreateVolumes(run.Spec.Workspaces)
	spec = taskruns.ApplyWorkspaces(ctx, spec, spec.Workspaces, run.Spec.Workspaces, volumes)

	secrets := map[string]string{}
	for _, w := range spec.Workspaces {
		if volume, bound := volumes[w.Name]; bound {
			secrets[w.GetMountPath()] = volume.Secret.SecretName
		}
	}
	return pod{run.Name, spec.Steps, spec.StepTemplate, spec.Sidecars, spec.Volumes, secrets}, nil
}
