package runs

import (
	"cmp"
	"slices"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// ValidateDeprovision is Validate for a deprovision Pipeline, which needs no results and declares only the params
// that it uses. It finds a Task's missing params and workspaces before a cluster exists. It does not find all that
// Tekton refuses at run time, such as a value of the wrong type or a result that a Task does not declare.
func ValidateDeprovision(kind v1alpha1.ClusterType, p *pipelinev1.Pipeline, tasks map[string]*pipelinev1.Task, template *v1alpha1.ClusterTemplate) error {
	problem := cmp.Or(
		valueProblem(kind, p.Spec.Params, template.Params, noValue),
		bindingProblem(p.Spec.Workspaces, template.Workspaces),
		tasksProblem(slices.Concat(p.Spec.Tasks, p.Spec.Finally), tasks),
		callProblem(p, tasks, taskCall.refusal,
			unboundWorkspace(template.Workspaces), shadowedWorkspace(template.Workspaces)),
	)
	if problem != "" {
		return &InvalidError{Pipeline: p.Name, Problem: problem}
	}
	return nil
}

// BuildDeprovision builds the deprovision run of one attempt, with the params of a provisioning run.
// Unlike ValidateDeprovision, it fails only if no run can be built. ofPool has the pool's current template.workspaces,
// which bind the workspaces that the instance's own template does not.
func BuildDeprovision(in Input, ofPool []v1alpha1.Workspace) (*pipelinev1.PipelineRun, error) {
	i, spec := in.Instance, &in.Pipeline.Spec
	entries := slices.Concat(i.Spec.Template.Workspaces, ofPool)
	problem := cmp.Or(
		valueProblem(i.Spec.Type, spec.Params, i.Spec.Template.Params, noStoredValue),
		bindingProblem(spec.Workspaces, entries),
		tasksProblem(slices.Concat(spec.Tasks, spec.Finally), in.Tasks),
	)
	if problem != "" {
		return nil, &InvalidError{Pipeline: in.Pipeline.Name, Problem: problem}
	}
	return buildInlined(in, i.DeprovisionRunName(in.Attempt), i.DeprovisionName(), entries)
}
