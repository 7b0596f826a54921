package catalog

import (
	"context"
	"fmt"
	"slices"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/runs"
)

// Setup reads and validates the Pipeline of template.setup; nil without a setup. A problem needs a
// change of the template or the Pipeline. Pool namespaces are not watched, so callers poll for that.
func (c *Catalog) Setup(ctx context.Context, namespace string, template *v1alpha1.ClusterTemplate) (pipeline *pipelinev1.Pipeline, problem string, err error) {
	if template.Setup == nil {
		return nil, "", nil
	}
	pipeline, err = c.readSetup(ctx, namespace, template)
	if Reason(err) != "" {
		return nil, "template.setup: " + err.Error(), nil
	}
	return pipeline, "", err
}

// CheckSetup validates the setup Pipeline before a cluster is provisioned, and checks template.workspaces against the
// Pipelines that get them. Call it after Check.
func (c *Catalog) CheckSetup(ctx context.Context, namespace string, kind v1alpha1.ClusterType, p *v1alpha1.Provisioning,
	template *v1alpha1.ClusterTemplate) (problem string, err error) {
	setup, problem, err := c.Setup(ctx, namespace, template)
	if problem != "" || err != nil {
		return problem, err
	}
	var provision, deprovision *pipelinev1.Pipeline
	if runs.ProvisionsWithWorkspaces(kind) && p != nil {
		provision, _, _ = c.Lookup(p.Pipeline) // Check has reported a missing Pipeline.
		deprovision, _, _ = c.Lookup(p.DeprovisionPipeline)
	}
	return runs.EntriesProblem(template.Workspaces, setup, provision, deprovision), nil
}

func (c *Catalog) readSetup(ctx context.Context, namespace string, template *v1alpha1.ClusterTemplate) (*pipelinev1.Pipeline, error) {
	setup, tasks := template.Setup, map[string]*pipelinev1.Task{}
	if len(validation.IsDNS1123Subdomain(setup.Pipeline)) > 0 {
		return nil, &runs.InvalidError{Pipeline: setup.Pipeline, Problem: "the name is invalid: write only the name of a Pipeline in namespace " + namespace}
	}
	pipeline, err := c.client.TektonV1().Pipelines(namespace).Get(ctx, setup.Pipeline, metav1.GetOptions{})
	if ObjectNotFound(err) {
		return nil, &NotFoundError{Namespace: namespace, Name: setup.Pipeline}
	}
	if err != nil {
		return nil, fmt.Errorf("read Pipeline %s: %w", setup.Pipeline, err)
	}
	for _, task := range slices.Concat(pipeline.Spec.Tasks, pipeline.Spec.Finally) {
		ref := task.TaskRef
		if ref == nil || ref.Name == "" || ref.Resolver != "" || ref.IsCustomTask() {
			continue
		}
		tasks[ref.Name], err = c.client.TektonV1().Tasks(namespace).Get(ctx, ref.Name, metav1.GetOptions{})
		if ObjectNotFound(err) {
			return nil, &runs.InvalidError{Pipeline: pipeline.Name, Problem: fmt.Sprintf("Task %q is not in namespace %s: apply it there", ref.Name, namespace)}
		}
		if err != nil {
			return nil, fmt.Errorf("read Task %s: %w", ref.Name, err)
		}
	}
	return pipeline, runs.ValidateSetup(pipeline, tasks, template)
}
