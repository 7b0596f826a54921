package check

import (
	"context"
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/base/steprole"
	"opdev.io/guestcluster/internal/cli/kubeapi"
	"opdev.io/guestcluster/internal/cli/optin"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

type pipeline struct {
	metav1.ObjectMeta `json:"metadata"`
	Spec              struct{ Tasks, Finally []pipelineTask }
}

type pipelineTask struct {
	TaskRef struct{ Name, APIVersion, Resolver string }
}

type task struct{ Spec struct{ Steps []step } }

type step struct{ Image string }

func (c *checker) pipelines(ctx context.Context, spec v1alpha1.ClusterPoolSpec) {
	const system, applyIn = guestcluster.SystemNamespace, "kubectl apply -f FILE -n "
	if role := steprole.OfType(spec.Type); role != "" {
		c.stepRole(ctx, role, "--type "+string(spec.Type), installCommand)
	}
	for _, name := range steprole.Pipelines(spec.Type, spec.Provisioning) {
		if problem := steprole.Misuse(spec.Type, name); problem != "" {
			c.add(Fail, "Pipeline "+system+"/"+name, problem, "")
			return
		}
	}
	if p := spec.Provisioning; p != nil && p.Pipeline != "" {
		c.pipeline(ctx, system, p.Pipeline, applyIn+system)
	} else if spec.Type != v1alpha1.TypeCustom {
		c.pipeline(ctx, system, v1alpha1.PipelineName(spec.Type, nil), installCommand)
	}
	if p := spec.Provisioning; p != nil && p.DeprovisionPipeline != "" {
		c.pipeline(ctx, system, p.DeprovisionPipeline, applyIn+system)
	}
	if setup := spec.Template.Setup; setup != nil {
		c.pipeline(ctx, c.Namespace, setup.Pipeline, applyIn+c.Namespace)
	}
	if preparesBundle(spec) {
		c.pipeline(ctx, guestcluster.BundleNamespace, "prepare-bundle", installCommand)
	}
}

func (c *checker) pipeline(ctx context.Context, namespace, name, fix string) {
	title := "Pipeline " + namespace + "/" + name
	if slices.ContainsFunc(c.Checks, func(r Result) bool { return r.Name == title }) {
		return
	}
	p, err := kubeapi.Get[pipeline](ctx, c.client, kubeapi.Pipelines, namespace, name)
	problem := "it does not exist"
	if err == nil {
		problem, err = c.tasksProblem(ctx, p)
	}
	c.require(title, problem == "", err, problem, fix)
	if role := p.Annotations[guestcluster.StepRoleAnnotation]; role != "" && namespace == guestcluster.SystemNamespace {
		c.stepRole(ctx, role, "--pipeline "+name, fix)
	}
}

func (c *checker) tasksProblem(ctx context.Context, p *pipeline) (string, error) {
	for _, t := range slices.Concat(p.Spec.Tasks, p.Spec.Finally) {
		ref := t.TaskRef
		if ref.Name == "" || ref.APIVersion != "" || ref.Resolver != "" {
			continue
		}
		found, err := kubeapi.Get[task](ctx, c.client, kubeapi.Tasks, p.Namespace, ref.Name)
		if err != nil {
			return "its Task " + ref.Name + " does not exist", err
		}
		if slices.ContainsFunc(found.Spec.Steps, func(s step) bool { return strings.HasPrefix(s.Image, "ko://") }) {
			return "the image of its Task " + ref.Name + " was not built; apply the Task with ko", nil
		}
	}
	return "", nil
}

func bindController(role string) string {
	return fmt.Sprintf("kubectl create clusterrolebinding %[1]s --clusterrole=%[1]s --serviceaccount=%s:%s", role, guestcluster.SystemNamespace, optin.Controller)
}
