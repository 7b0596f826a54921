package runs

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/host/sshcreds"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// Pipelines that work on hosts outside an instance.
const (
	CheckHosts = "check-hosts"
	ResetHost  = "reset-host"
)

const (
	paramJob             = "job"
	workspaceCredentials = "credentials"
)

// HostInput is everything a check-hosts or reset-host run is built from.
type HostInput struct {
	Meta metav1.ObjectMeta
	// Pipeline and the Tasks it refers to, by name.
	Pipeline *pipelinev1.Pipeline
	Tasks    map[string]*pipelinev1.Task
	// Job is JSON.
	Job            []byte
	Secrets        []string
	ServiceAccount string
	Timeout        time.Duration
	// Template is the inventory's. It may be nil.
	Template *v1alpha1.ChildTemplate
}

// BuildHostRun builds a check-hosts or reset-host run with its Tasks inlined.
func BuildHostRun(in HostInput) (*pipelinev1.PipelineRun, error) {
	spec := in.Pipeline.Spec
	problem := cmp.Or(workspaceProblem(spec.Workspaces), tasksProblem(slices.Concat(spec.Tasks, spec.Finally), in.Tasks))
	if !slices.Contains(spec.Params.GetNames(), paramJob) {
		problem = fmt.Sprintf("declare the param %q", paramJob)
	}
	if problem != "" {
		return nil, &InvalidError{Pipeline: in.Pipeline.Name, Problem: problem}
	}
	job := escapeVariables(in.Job)
	limits := newLimits(Input{Timeout: in.Timeout})
	run := &pipelinev1.PipelineRun{
		ObjectMeta: in.Meta,
		Spec: pipelinev1.PipelineRunSpec{
			PipelineSpec:    inline(in.Pipeline, in.Tasks, limits),
			Params:          fill(spec.Params, map[string]string{ParamNamespace: in.Meta.Namespace, paramJob: job}),
			Timeouts:        limits.fields(),
			TaskRunTemplate: pipelinev1.PipelineTaskRunTemplate{ServiceAccountName: in.ServiceAccount, PodTemplate: podTemplate()},
		},
	}
	BindCredentials(run, in.Secrets)
	return run, applyTemplate(run, in.Template, v1alpha1.ClusterTemplate{})
}

// HostJob returns the JSON job of a run that BuildHostRun built.
func HostJob(run *pipelinev1.PipelineRun) []byte {
	for _, p := range run.Spec.Params {
		if p.Name == paramJob {
			return []byte(p.Value.StringVal)
		}
	}
	return nil
}

// BindCredentials mounts SSH credentials as <secret>/<key> in the run's workspace
// credentials. The Secrets are optional, because each has only some of the keys.
func BindCredentials(run *pipelinev1.PipelineRun, secrets []string) {
	volume := &corev1.ProjectedVolumeSource{}
	for _, name := range secrets {
		source := &corev1.SecretProjection{Name: name, Optional: new(true)}
		for _, key := range sshcreds.Keys {
			source.Items = append(source.Items, corev1.KeyToPath{Key: key, Path: name + "/" + key})
		}
		volume.Sources = append(volume.Sources, corev1.VolumeProjection{Secret: source})
	}
	run.Spec.Workspaces = append(run.Spec.Workspaces, pipelinev1.WorkspaceBinding{Name: workspaceCredentials, Projected: volume})
}
