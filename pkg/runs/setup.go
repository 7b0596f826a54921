package runs

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

const (
	defaultSetupTimeout = 30 * time.Minute
	kubeconfigWorkspace = "kubeconfig"
)

// SetupTimeout is the time that all attempts of a setup may take.
func SetupTimeout(setup *v1alpha1.SetupPipeline) time.Duration {
	if setup.Timeout == nil {
		return defaultSetupTimeout
	}
	return setup.Timeout.Duration.Duration
}

// ValidateSetup returns an InvalidError if a Pipeline cannot run as the template's setup. tasks are those that it names.
func ValidateSetup(pipeline *pipelinev1.Pipeline, tasks map[string]*pipelinev1.Task, template *v1alpha1.ClusterTemplate) error {
	spec := &pipeline.Spec
	bound := append([]v1alpha1.Workspace{{Name: kubeconfigWorkspace}}, template.Workspaces...)
	problem := cmp.Or(setupParamProblem(spec.Params, template.Setup.Params), bindingProblem(spec.Workspaces, bound),
		callProblem(pipeline, tasks, taskCall.refusal, unboundWorkspace(bound)))
	if !declaresWorkspace(pipeline, kubeconfigWorkspace) && !slices.Contains(spec.Params.GetNames(), ParamKubeconfigSecret) {
		problem = fmt.Sprintf("it cannot reach the cluster: declare the param %q or the workspace %q", ParamKubeconfigSecret, kubeconfigWorkspace)
	}
	if problem != "" {
		return &InvalidError{Pipeline: pipeline.Name, Problem: problem}
	}
	return nil
}

func isKubeconfig(w pipelinev1.PipelineWorkspaceDeclaration) bool {
	return w.Name == kubeconfigWorkspace
}

func setupParamProblem(declared pipelinev1.ParamSpecs, given map[string]v1alpha1.ParamValue) string {
	values := setupValues(&v1alpha1.ClusterInstance{})
	for _, name := range slices.Sorted(maps.Keys(given)) {
		if _, reserved := values[name]; reserved {
			return fmt.Sprintf("the controller sets param %q: remove it from template.setup.params", name)
		}
		if !slices.Contains(declared.GetNames(), name) {
			return fmt.Sprintf("param %q is not declared: declare it or remove it from template.setup.params", name)
		}
		values[name] = string(given[name])
	}
	for _, p := range declared {
		_, set := values[p.Name]
		switch {
		case p.Type != "" && p.Type != pipelinev1.ParamTypeString && (set || p.Default == nil):
			return fmt.Sprintf("param %q has type %s, but only strings are passed: change its type or rely on a default", p.Name, p.Type)
		case !set && p.Default == nil:
			return fmt.Sprintf("param %[1]q has no value: set template.setup.params.%[1]s or give it a default", p.Name)
		}
	}
	return ""
}

// setupValues are named like the results of Task acquire-cluster. The name
// namespace is left to the Pipeline, for a namespace of the new cluster.
func setupValues(i *v1alpha1.ClusterInstance) map[string]string {
	return map[string]string{
		ParamKubeconfigSecret: i.KubeconfigSecretName(),
		ResultAPIEndpoint:     i.Status.APIEndpoint,
		ParamOCPVersion:       i.Status.OCPVersion,
		"topology":            i.Status.Topology,
	}
}

// BuildSetup builds the run of one attempt from a Pipeline that ValidateSetup accepts.
// Tekton resolves the Pipeline and its Tasks.
func BuildSetup(in Input) (*pipelinev1.PipelineRun, error) {
	i := in.Instance
	run := &pipelinev1.PipelineRun{
		ObjectMeta: i.ChildMeta(i.SetupRunName(in.Attempt)),
		Spec: pipelinev1.PipelineRunSpec{
			PipelineRef:     &pipelinev1.PipelineRef{Name: in.Pipeline.Name},
			Params:          fill(in.Pipeline.Spec.Params, setupValues(i)),
			Timeouts:        &pipelinev1.TimeoutFields{Pipeline: &metav1.Duration{Duration: in.Timeout}},
			TaskRunTemplate: pipelinev1.PipelineTaskRunTemplate{ServiceAccountName: i.SetupName(), PodTemplate: podTemplate()},
		},
	}
	run.Labels[guestcluster.AttemptLabel] = fmt.Sprint(in.Attempt)
	// With a token, kubectl falls back to the management cluster and to the pod's namespace.
	run.Spec.TaskRunTemplate.PodTemplate.AutomountServiceAccountToken = new(false)
	given := i.Spec.Template.Setup.Params
	for _, name := range slices.Sorted(maps.Keys(given)) {
		run.Spec.Params = append(run.Spec.Params, pipelinev1.Param{Name: name, Value: *pipelinev1.NewStructuredValues(string(given[name]))})
	}
	if slices.ContainsFunc(in.Pipeline.Spec.Workspaces, isKubeconfig) {
		run.Spec.Workspaces = []pipelinev1.WorkspaceBinding{{Name: kubeconfigWorkspace, Secret: &corev1.SecretVolumeSource{SecretName: i.KubeconfigSecretName()}}}
	}
	t := &i.Spec.Template
	bindWorkspaces(run, in, t.Workspaces)
	return run, applyTemplate(run, t.Children(), v1alpha1.ClusterTemplate{PriorityClassName: t.PriorityClassName})
}

// Diagnose names the task and step at which a setup or deprovision run ended.
// Tekton marks a run as timed out before its TaskRuns have stopped.
func Diagnose(run *pipelinev1.PipelineRun, taskRuns []*pipelinev1.TaskRun) v1alpha1.FailureStatus {
	failure := diagnose(run, taskRuns)
	for _, t := range taskRuns {
		if failure.Task != "" || t.IsDone() {
			continue
		}
		failure.Task = taskName(run, t)
		if n := slices.IndexFunc(t.Status.Steps, func(s pipelinev1.StepState) bool { return s.Terminated == nil }); n >= 0 {
			failure.Step = t.Status.Steps[n].Name
		}
	}
	return failure
}
