package runs

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestAnInlinedTaskKeepsItsMetadataAndItsUnsharedNames(t *testing.T) {
	named := fromYAML[pipelinev1.Task](t, `
metadata:
  labels: {azure.workload.identity/use: "true"}
  annotations: {vault.hashicorp.com/agent-inject: "true", kubectl.kubernetes.io/last-applied-configuration: "{}"}
spec:
  params: [{name: namespace, default: fleet}, {name: size, default: tiny}, {name: region, default: north},
    {name: instance, type: object, properties: {a: {}}, default: {a: b}}]`)
	run := build(t, func(in *Input) {
		in.Tasks["make"] = named
		in.Pipeline.Spec.Tasks[0].Params = *fromYAML[pipelinev1.Params](t, "[{name: size, value: $(params.size)}]")
	})
	task := run.Spec.PipelineSpec.Tasks[0]
	want := []string{"namespace-of-make", "size", "region", "instance-of-make"}
	if diff := cmp.Diff(want, task.TaskSpec.Params.GetNames()); diff != "" || named.Spec.Params[0].Name != "namespace" {
		t.Errorf("the cached Task has %v, and the inlined one (-want +got):\n%s", named.Spec.Params.GetNames(), diff)
	}
	metadata := pipelinev1.PipelineTaskMetadata{
		Labels: named.Labels, Annotations: map[string]string{"vault.hashicorp.com/agent-inject": "true"},
	}
	if diff := cmp.Diff(metadata, task.TaskSpec.Metadata); diff != "" || len(named.Annotations) != 2 {
		t.Errorf("the cached Task has %v, and the inlined one (-want +got):\n%s", named.Annotations, diff)
	}
}

func TestResultsMayEndInANewline(t *testing.T) {
	run := fromYAML[pipelinev1.PipelineRun](t, `status: {results: [{name: api-endpoint, value: "https://a\n"}]}`)
	if got := Results(run)[ResultAPIEndpoint]; got != "https://a" {
		t.Errorf("got %q", got)
	}
}

func TestADeprovisionPipelineMustSupplyItsTasks(t *testing.T) {
	const (
		declared = "workspaces: [{name: keys}], "
		needsKey = "workspaces: [{name: secrets}]"
		passed   = "workspaces: [{name: secrets, workspace: keys}]"
		uses     = "workspaces: [{name: keys}], steps: [{script: cat $(workspaces.keys.path)/key}]"
		when     = "when: [{input: a, operator: in, values: [b]}]"
		needsID  = "params: [{name: id}]"
		matrix   = "matrix: {params: [{name: id, value: [a, b]}]}"
	)
	for name, tt := range map[string]struct{ pipeline, call, task, problem string }{
		"a workspace is passed":             {declared, passed, needsKey, ""},
		"a workspace is passed by its name": {declared, "workspaces: [{name: keys}]", "workspaces: [{name: keys}]", ""},
		"a workspace is propagated":         {declared, "", uses, ""},
		"a workspace is optional":           {"", "", "workspaces: [{name: secrets, optional: true}]", ""},
		"a workspace may not be needed":     {"", when, needsKey, ""},
		"a workspace is not passed":         {declared, "", needsKey, `Task "rosa" of task "delete" requires the workspace "secrets"`},
		"a workspace is not declared":       {"", "", uses, `requires the workspace "keys"`},
		"an optional one is not bound": {
			"workspaces: [{name: other, optional: true}], ", "workspaces: [{name: other}]", "workspaces: [{name: other}]", `requires the workspace "other"`,
		},
		"an optional one is required":      {"workspaces: [{name: keys, optional: true}], ", passed + ", " + when, needsKey, `remove "optional" from "keys"`},
		"a param is passed":                {"", "params: [{name: id, value: a}]", needsID, ""},
		"a matrix passes a param":          {"", matrix, needsID, ""},
		"a matrix includes a param":        {"", "matrix: {include: [{params: [{name: id, value: a}]}]}", needsID, ""},
		"a matrix shares a param's name":   {"params: [{name: id, default: a}], ", matrix, needsID, ""},
		"Tekton ignores a when for params": {"", when, needsID, `requires the param "id"`},
		"a param is not passed":            {"", "", needsID, `Task "rosa" of task "delete" requires the param "id"`},
	} {
		in := Input{
			Instance: instance(), Tasks: map[string]*pipelinev1.Task{"rosa": fromYAML[pipelinev1.Task](t, "spec: {"+tt.task+"}")},
			Pipeline: fromYAML[pipelinev1.Pipeline](t, "spec: {"+tt.pipeline+"finally: [{name: delete, taskRef: {name: rosa}, "+tt.call+"}]}"),
		}
		in.Instance.Spec.Template = *fromYAML[v1alpha1.ClusterTemplate](t, "workspaces: [{name: keys, secret: {secretName: cloud}}]")
		err := ValidateDeprovision(v1alpha1.TypeCustom, in.Pipeline, in.Tasks, &in.Instance.Spec.Template)
		if (err == nil) != (tt.problem == "") || err != nil && !strings.Contains(err.Error(), tt.problem) {
			t.Errorf("%s: got %v, want %q", name, err, tt.problem)
		}
		if _, err := BuildDeprovision(in, nil); err != nil {
			t.Errorf("%s: the teardown is blocked: %v", name, err)
		}
	}
}

// The package test/inlining shows with Tekton's code which Pipelines must be refused. These cases cover the messages,
// the types of pools, and the Pipelines that are not checked.
func TestAWorkspaceThatIsNotPassedIsRefused(t *testing.T) {
	const (
		byName = "taskRef: {name: clone}"
		spec   = "{workspaces: [{name: credentials, optional: true}], " +
			"steps: [{script: $(workspaces.credentials.bound)}]}"
		unpassed = `Task "clone" of task "get" would get the Pipeline's workspace "credentials": ` +
			"pass it, or rename one of them"
		other = `Task "clone" of task "get" would take "bound" from the Pipeline's workspace "credentials": ` +
			"rename one of them"
	)
	for name, tt := range map[string]struct {
		kind          v1alpha1.ClusterType
		call, problem string
	}{
		"it is not passed": {v1alpha1.TypeCustom, byName, unpassed},
		"it is passed":     {v1alpha1.TypeCustom, byName + ", workspaces: [{name: credentials}]", ""},
		"an unbound one is passed": {
			v1alpha1.TypeCustom, byName + ", workspaces: [{name: credentials, workspace: unbound}]", other,
		},
		"the author embedded the Task":    {v1alpha1.TypeCustom, "taskSpec: " + spec, ""},
		"the controller binds SSH keys":   {v1alpha1.TypeHost, byName, unpassed},
		"only the setup gets the entries": {v1alpha1.TypeCRC, byName, ""},
	} {
		in := Input{Instance: instance(), Pipeline: goodPipeline(), Tasks: goodTasks()}
		in.Tasks["clone"] = fromYAML[pipelinev1.Task](t, "spec: "+spec)
		in.Pipeline.Spec.Finally = *fromYAML[[]pipelinev1.PipelineTask](t, "[{name: get, "+tt.call+"}]")
		in.Pipeline.Spec.Workspaces = *fromYAML[[]pipelinev1.PipelineWorkspaceDeclaration](t,
			"[{name: credentials, optional: true}, {name: unbound, optional: true}]")
		template := fromYAML[v1alpha1.ClusterTemplate](t,
			"{workspaces: [{name: credentials, secret: {secretName: git}}], setup: {}}")
		in.Instance.Spec.Template = *template
		if got := findProblem(tt.kind, in.Pipeline, in.Tasks, template); got != tt.problem {
			t.Errorf("%s: got %q, want %q", name, got, tt.problem)
		}
		if _, err := BuildDeprovision(in, nil); err != nil {
			t.Errorf("%s: the teardown is blocked: %v", name, err)
		}
		in.Pipeline.Spec.Params = nil
		if err := ValidateSetup(declare(in.Pipeline, kubeconfigWorkspace), in.Tasks, template); err != nil {
			t.Errorf("%s: the setup is refused: %v", name, err)
		}
	}
}
