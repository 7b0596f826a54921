package runs

import (
	"os"
	"path"
	"path/filepath"
	"strings"
	"testing"
	"time"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	"sigs.k8s.io/yaml"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func fromYAML[T any](t *testing.T, text string) *T {
	t.Helper()
	object := new(T)
	if err := yaml.UnmarshalStrict([]byte(text), object); err != nil {
		t.Fatal(err)
	}
	return object
}

func TestValidateSetup(t *testing.T) {
	const workspace = "workspaces: [{name: kubeconfig}], "
	for _, row := range []struct{ spec, params, problem string }{
		{"params: [{name: kubeconfig-secret}, {name: namespace}]", "namespace: operators", ""},
		{workspace + "params: [{name: args, type: array, default: [a]}]", "", ""},
		{"", "", "cannot reach the cluster"},
		{workspace + "params: [{name: v}]", "", "set template.setup.params.v"},
		{workspace + "params: [{name: v, type: array}]", "v: a", "only strings"},
		{workspace, "v: a", "is not declared"},
		{"params: [{name: kubeconfig-secret}]", "kubeconfig-secret: other", "the controller sets"},
		{workspace + "tasks: [{name: a, workspaces: [{name: kubeconfig}], taskSpec: {" + workspace + "}}]", "", ""},
		{workspace + "tasks: [{name: a, taskSpec: {workspaces: [{name: output}]}}]", "", `requires the workspace "output"`},
		{"workspaces: [{name: kubeconfig}, {name: source}]", "", `"source" is not bound: add it to the pool's template.workspaces`},
	} {
		template := fromYAML[v1alpha1.ClusterTemplate](t, "setup: {params: {"+row.params+"}}")
		err := ValidateSetup(fromYAML[pipelinev1.Pipeline](t, "spec: {"+row.spec+"}"), nil, template)
		if (err == nil) != (row.problem == "") || (err != nil && !strings.Contains(err.Error(), row.problem)) {
			t.Errorf("%+v: %v", row, err)
		}
	}
}

func TestDiagnoseNamesTheStepThatWasRunning(t *testing.T) {
	task := fromYAML[pipelinev1.TaskRun](t, `{metadata: {name: install}, status: {steps: [{name: apply, terminated: {}}, {name: wait, running: {}}, {name: log, running: {}}]}}`)
	if got := Diagnose(&pipelinev1.PipelineRun{}, []*pipelinev1.TaskRun{task}); got.Task != "install" || got.Step != "wait" {
		t.Errorf("got %+v", got)
	}
}

// exampleObject reads the first object of a kind from a file of examples/.
func exampleObject[T any](t *testing.T, file, kind string) *T {
	t.Helper()
	text, err := os.ReadFile("../../examples/" + file)
	for document := range strings.SplitSeq(string(text), "\n---\n") {
		if strings.Contains(document, "\nkind: "+kind+"\n") {
			return fromYAML[T](t, document)
		}
	}
	t.Fatalf("%s has no %s: %v", file, kind, err)
	return nil
}

// exampleTasks reads the Tasks in a folder of examples/.
func exampleTasks(t *testing.T, folder string) map[string]*pipelinev1.Task {
	t.Helper()
	tasks := map[string]*pipelinev1.Task{}
	files, _ := filepath.Glob("../../examples/" + folder + "/*.yaml")
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for document := range strings.SplitSeq(string(text), "\n---\n") {
			if strings.Contains(document, "\nkind: Task\n") {
				task := fromYAML[pipelinev1.Task](t, document)
				tasks[task.Name] = task
			}
		}
	}
	return tasks
}

func buildWithoutPool(in Input) (*pipelinev1.PipelineRun, error) { return BuildDeprovision(in, nil) }

// exampleRun builds a run from examples and validates it as Tekton's webhook does.
func exampleRun(t *testing.T, poolFile, pipelineFile string, build func(Input) (*pipelinev1.PipelineRun, error)) (Input, *pipelinev1.PipelineRun) {
	t.Helper()
	pool := exampleObject[v1alpha1.ClusterPool](t, poolFile, "ClusterPool")
	in := Input{Pipeline: exampleObject[pipelinev1.Pipeline](t, pipelineFile, "Pipeline"), Timeout: time.Hour,
		Instance: &v1alpha1.ClusterInstance{ObjectMeta: pool.ObjectMeta, Spec: v1alpha1.ClusterInstanceSpec{Type: pool.Spec.Type, Template: pool.Spec.Template}}}
	in.Pipeline.SetDefaults(t.Context())
	in.Tasks = exampleTasks(t, path.Dir(pipelineFile))
	run, err := build(in)
	if err != nil {
		t.Fatal(err)
	}
	run.SetDefaults(t.Context())
	if err := run.Validate(t.Context()).Also(in.Pipeline.Validate(t.Context())); err != nil {
		t.Errorf("%s: %v", pipelineFile, err)
	}
	return in, run
}

func TestSetupExampleGetsTheKubeconfigAndNoToken(t *testing.T) {
	in, run := exampleRun(t, "host/ready-made.yaml", "host/ready-made.yaml", BuildSetup)
	if err := ValidateSetup(in.Pipeline, nil, &in.Instance.Spec.Template); err != nil {
		t.Error(err)
	}
	pods := run.Spec.TaskRunTemplate
	if *pods.PodTemplate.AutomountServiceAccountToken || pods.ServiceAccountName != in.Instance.SetupName() ||
		run.Spec.Workspaces[0].Secret.SecretName != in.Instance.KubeconfigSecretName() || len(run.Spec.Params) != 1 {
		t.Errorf("got %+v", run.Spec)
	}
}

func TestExternalExampleKeepsTheContracts(t *testing.T) {
	exampleRun(t, "external-cluster/pool.yaml", "external-cluster/create-cloud-cluster.yaml", Build)
	in, run := exampleRun(t, "external-cluster/pool.yaml", "external-cluster/delete-cloud-cluster.yaml", buildWithoutPool)
	if run.Spec.TaskRunTemplate.ServiceAccountName != in.Instance.DeprovisionName() || len(run.Spec.Params) != len(in.Pipeline.Spec.Params) {
		t.Errorf("got %+v", run.Spec)
	}
	in.Instance.Spec.Template.Params = nil
	if _, err := buildWithoutPool(in); err == nil || strings.Contains(err.Error(), "in the pool") {
		t.Errorf("got %v for a param without a value, want advice that helps an existing instance", err)
	}
}
