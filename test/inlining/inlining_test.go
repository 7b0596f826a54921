package inlining

import (
	"cmp"
	"flag"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	gocmp "github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/runs"
)

var seeds = flag.Uint64("seeds", 300, "the number of Pipelines to generate")

// Tekton leaves a variable in place if a default refers to a param that has no default. That text may differ.
var unresolved = regexp.MustCompile(`\$\((inputs\.)?params[^)]*\)`)

func TestAnInlinedTaskBehavesAsByReferenceOrIsRefused(t *testing.T) {
	var accepted, refused uint64
	for seed := range *seeds {
		e := generate(seed)
		want, err := e.byReference(t)
		if err != nil {
			continue // Tekton alone cannot run it, so there is nothing to compare.
		}
		// Each refusal names one workspace. Renaming those must lead to a Pipeline that is accepted.
		for refusal := e.check(t); refusal != nil; refusal = e.check(t) {
			refused++
			if e.difference(t, want) == "" {
				t.Fatalf("seed %d behaves the same, but is refused: %v\n%s", seed, refusal, e)
			}
			if !e.renameWorkspace(refusal.Error()) {
				t.Fatalf("seed %d: the refusal names no shared workspace: %v\n%s", seed, refusal, e)
			}
		}
		accepted++
		if diff := e.difference(t, want); diff != "" {
			t.Fatalf("seed %d is accepted, but differs (-by reference +inlined):\n%s\n%s", seed, diff, e)
		}
	}
	t.Logf("Tekton alone ran %d of %d Pipelines, which met %d refusals", accepted, *seeds, refused)
	if accepted < *seeds/2 || refused < *seeds/20 {
		t.Error("the generator makes too few of either kind")
	}
}

func TestAnEmbeddedArrayLeavesAnotherTasksStringAlone(t *testing.T) {
	e := example{Pipeline: &pipelinev1.Pipeline{Name: "provision"}}
	if err := yaml.UnmarshalStrict([]byte(`
Pipeline:
  spec:
    params: [{name: instance}, {name: namespace}]
    tasks:
    - name: fetch
      taskSpec: {params: [{name: options, default: [-s]}], steps: [{image: curl, args: ["$(params.options[*])"]}]}
    - {name: filter, taskRef: {name: jq}}
Tasks:
  jq:
    metadata: {name: jq}
    spec: {params: [{name: options, default: -r}], steps: [{image: jq, script: jq $(params.options)}]}
`), &e); err != nil {
		t.Fatal(err)
	}
	want, err := e.byReference(t)
	if err != nil {
		t.Fatal(err)
	}
	if diff := e.difference(t, want); diff != "" {
		t.Errorf("(-by reference +inlined):\n%s", diff)
	}
}

// Versions 0.2 and 0.3 of the catalog's git-cli use a workspace that they do not declare.
func TestAnUndeclaredWorkspaceIsRefusedOnlyIfTheInlinedRunFails(t *testing.T) {
	const refusal = `Task "git-cli" of task "push" uses the workspace "output" without declaring it`
	for name, tt := range map[string]struct {
		field                  string
		declared, bound, fails bool
	}{
		"the Pipeline has no such workspace":       {field: "path", fails: true},
		"the Pipeline's is not bound":              {field: "path", declared: true, fails: true},
		"the Pipeline's is bound":                  {field: "path", declared: true, bound: true},
		"a step asks whether it is bound":          {field: "bound", fails: true},
		"a step asks whether the Pipeline's is so": {field: "bound", declared: true},
	} {
		t.Run(name, func(t *testing.T) {
			e := example{Pipeline: &pipelinev1.Pipeline{Name: "provision"}}
			if err := yaml.UnmarshalStrict([]byte(`
Pipeline:
  spec:
    params: [{name: instance}, {name: namespace}]
    tasks: [{name: push, taskRef: {name: git-cli}}]
    results:
    - {name: api-endpoint, value: $(tasks.push.results.out)}
    - {name: ocp-version, value: $(tasks.push.results.out)}
Tasks:
  git-cli:
    metadata: {name: git-cli}
    spec: {results: [{name: out}], steps: [{image: git, args: [$(workspaces.output.`+tt.field+`)]}]}
`), &e); err != nil {
				t.Fatal(err)
			}
			if tt.declared {
				e.Pipeline.Spec.Workspaces = []pipelinev1.PipelineWorkspaceDeclaration{{Name: "output", Optional: true}}
			}
			if tt.bound {
				secret := &v1alpha1.WorkspaceSecret{SecretName: "files"}
				e.Template.Workspaces = []v1alpha1.Workspace{{Name: "output", Secret: secret}}
			}
			want, err := e.byReference(t)
			if err != nil {
				t.Fatal(err)
			}
			if diff := e.difference(t, want); strings.HasPrefix(diff, "Tekton fails") != tt.fails {
				t.Errorf("want the inlined run to fail: %v, got %s", tt.fails, diff)
			}
			if err := e.check(t); (err != nil) != tt.fails || err != nil && !strings.Contains(err.Error(), refusal) {
				t.Errorf("want a refusal: %v, got %v", tt.fails, err)
			}
		})
	}
}

func (e example) String() string {
	encoded, err := yaml.Marshal(e)
	if err != nil {
		return err.Error()
	}
	return string(encoded)
}

// byReference runs the example as a user of Tekton alone would.
func (e example) byReference(t *testing.T) ([]pod, error) {
	for _, task := range e.Tasks {
		task.SetDefaults(t.Context())
		if err := admit(t.Context(), task.DeepCopy()); err != nil {
			return nil, err
		}
	}
	e.Pipeline.SetDefaults(t.Context())
	if err := admit(t.Context(), e.Pipeline.DeepCopy()); err != nil {
		return nil, err
	}
	run := &pipelinev1.PipelineRun{Name: "run"}
	run.Spec.PipelineRef = &pipelinev1.PipelineRef{Name: e.Pipeline.Name}
	run.Spec.Params = pipelinev1.Params{
		{Name: "instance", Value: text("pool-0")}, {Name: "namespace", Value: text("ci")},
	}
	for _, entry := range e.Template.Workspaces {
		secret := &corev1.SecretVolumeSource{SecretName: string(entry.Secret.SecretName)}
		run.Spec.Workspaces = append(run.Spec.Workspaces, pipelinev1.WorkspaceBinding{Name: entry.Name, Secret: secret})
	}
	return e.execute(t.Context(), run)
}

func (e example) input() runs.Input {
	instance := &v1alpha1.ClusterInstance{Name: "pool-0", Namespace: "ci", UID: "uid"}
	instance.Spec.Type, instance.Spec.Template = v1alpha1.TypeCustom, e.Template
	return runs.Input{Instance: instance, Pipeline: e.Pipeline, Tasks: e.Tasks}
}

// check returns the error that makes the pool invalid. A deprovision Pipeline must get the same one.
func (e example) check(t *testing.T) error {
	_, err := runs.Build(e.input())
	other := runs.ValidateDeprovision(v1alpha1.TypeCustom, e.Pipeline, e.Tasks, &e.Template)
	if (err == nil) != (other == nil) {
		t.Fatalf("got %v for provisioning, but %v for deprovisioning\n%s", err, other, e)
	}
	return err
}

// difference runs the inlined example. It builds the run of a teardown, which no refusal may block.
func (e example) difference(t *testing.T, want []pod) string {
	run, err := runs.BuildDeprovision(e.input(), nil)
	if err != nil {
		t.Fatalf("the teardown is blocked: %v\n%s", err, e)
	}
	got, err := e.execute(t.Context(), run)
	if err != nil {
		return "Tekton fails the inlined run: " + err.Error()
	}
	mask := func(s string) string { return unresolved.ReplaceAllString(s, "unresolved") }
	return gocmp.Diff(want, got, cmpopts.EquateEmpty(), cmpopts.AcyclicTransformer("mask", mask))
}

// renameWorkspace renames the workspace that a message names, in the Pipeline and in the template.
func (e example) renameWorkspace(message string) bool {
	spec := &e.Pipeline.Spec
	n := slices.IndexFunc(spec.Workspaces, func(w pipelinev1.PipelineWorkspaceDeclaration) bool {
		return slices.Contains(workspaceNames, w.Name) && strings.Contains(message, "workspace "+strconv.Quote(w.Name))
	})
	if n < 0 {
		return false
	}
	old, name := spec.Workspaces[n].Name, "outer-"+spec.Workspaces[n].Name
	spec.Workspaces[n].Name = name
	for i, entry := range e.Template.Workspaces {
		if entry.Name == old {
			e.Template.Workspaces[i].Name = name
			// Tekton lets a task pass an optional workspace for a required one only if it omits the field workspace.
			spec.Workspaces[n].Optional = false
		}
	}
	for _, task := range slices.Concat(spec.Tasks, spec.Finally) {
		for i, w := range task.Workspaces {
			if cmp.Or(w.Workspace, w.Name) == old {
				task.Workspaces[i].Workspace = name
			}
		}
	}
	return true
}
