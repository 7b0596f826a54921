package runs

import (
	"cmp"
	"slices"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// ValidateDeprovision is Validate for a deprovision Pipeline, which needs no results and declares only the params
// that it uses. It also checks what Tekton would refuse at run time, so that no cluster is created that cannot be deleted.
func ValidateDeprovision(kind v1alpha1.ClusterType, p *pipelinev1.Pipeline, tasks map[string]*pipelinev1.Task, template *v1alpha1.ClusterTemplate) error {
	problem := cmp.Or(
		valueProblem(kind, p.Spec.Params, template.Params, noValue),
		bindingProblem(p.Spec.Workspaces, template.Workspaces),
		tasksProblem(slices.Concat(p.Spec.Tasks, p.Spec.Finally), tasks),
		callProblem(p, tasks, taskCall.refusal, taskCall.shadowedMatrix, unboundWorkspace(template.Workspaces)),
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
