package runs

import (
	"cmp"
	"slices"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// ValidateDeprovision is Validate for a deprovision Pipeline, which needs no
// results and declares only the params that it uses.
func ValidateDeprovision(kind v1alpha1.ClusterType, p *pipelinev1.Pipeline, tasks map[string]*pipelinev1.Task, template *v1alpha1.ClusterTemplate) error {
	problem := cmp.Or(
		valueProblem(kind, p.Spec.Params, template.Params),
		workspaceProblem(p.Spec.Workspaces),
		tasksProblem(slices.Concat(p.Spec.Tasks, p.Spec.Finally), tasks),
	)
	if problem != "" {
		return &InvalidError{Pipeline: p.Name, Problem: problem}
	}
	return nil
}

// BuildDeprovision builds the deprovision run of one attempt, with the params of a provisioning run.
func BuildDeprovision(in Input) (*pipelinev1.PipelineRun, error) {
	i := in.Instance
	if err := ValidateDeprovision(i.Spec.Type, in.Pipeline, in.Tasks, &i.Spec.Template); err != nil {
		return nil, err
	}
	return buildInlined(in, i.DeprovisionRunName(in.Attempt), i.DeprovisionName())
}
