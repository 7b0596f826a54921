package tasks

import (
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"
)

// manifest has the fields of all kinds that the examples for GitOps are checked by.
type manifest struct {
	Kind     string
	Metadata metav1.ObjectMeta
	RoleRef  rbacv1.RoleRef
	Spec     struct {
		Path      string
		Prune     bool
		DependsOn []struct{ Name string }
		Source    struct{ Path string }
	}
}

func (m manifest) wave() int {
	wave, _ := strconv.Atoi(m.Metadata.Annotations["argocd.argoproj.io/sync-wave"]) // Argo CD too takes 0 for anything else
	return wave
}

// manifests returns the objects of the files that match a pattern below the repository.
func manifests(t *testing.T, pattern string) (all []manifest) {
	t.Helper()
	files, _ := filepath.Glob("../" + pattern)
	for _, file := range files {
		for text := range strings.SplitSeq(readFile(t, file), "\n---\n") {
			var m manifest
			if err := yaml.Unmarshal([]byte(text), &m); err != nil {
				t.Fatalf("%s: %v", file, err)
			}
			all = append(all, m)
		}
	}
	if len(all) == 0 {
		t.Fatalf("nothing matches %s", pattern)
	}
	return all
}

// Argo CD deletes the highest wave first, and waits until it is gone (controller/sort_delete.go).
func TestArgoCDDeletesPoolsFirst(t *testing.T) {
	controller, clusters := manifests(t, "examples/gitops/argocd/guestcluster.yaml")[0], manifests(t, "examples/gitops/argocd/clusters.yaml")[0]
	if clusters.wave() <= controller.wave() || !slices.Contains(clusters.Metadata.Finalizers, "resources-finalizer.argocd.argoproj.io") {
		t.Error("a parent Application would not wait for the pools before it deletes the controller")
	}
	objects := manifests(t, "examples/"+clusters.Spec.Source.Path+"/*/*.yaml")
	for _, pool := range manifests(t, "examples/gitops/clusters/pools/*.yaml") {
		for _, other := range objects {
			if other.Kind != pool.Kind && other.wave() >= pool.wave() {
				t.Errorf("%s %s could be deleted before pool %s", other.Kind, other.Metadata.Name, pool.Metadata.Name)
			}
		}
	}
}

// Argo CD adopts an object that exists, and deletes it with its Application or when it is removed from Git.
func TestArgoCDKeepsWhatTeamsOwn(t *testing.T) {
	for _, object := range manifests(t, "examples/gitops/clusters/*/*.yaml") {
		options := strings.Split(object.Metadata.Annotations["argocd.argoproj.io/sync-options"], ",")
		kept := slices.Contains(options, "Delete=false") && slices.Contains(options, "Prune=false")
		if kept != slices.Contains([]string{"Namespace", "ServiceAccount"}, object.Kind) {
			t.Errorf("%s %s has the sync options %q", object.Kind, object.Metadata.Name, options)
		}
	}
}

// Flux orders nothing but the creation (kustomize-controller, internal/controller: prune and finalize).
func TestFluxCreatesPoolsLastAndPrunesNothingElse(t *testing.T) {
	var previous manifest
	for _, k := range manifests(t, "examples/gitops/flux/kustomizations.yaml") {
		if k.Kind != "Kustomization" {
			continue
		}
		if previous.Kind != "" && !slices.Contains(k.Spec.DependsOn, struct{ Name string }{previous.Metadata.Name}) {
			t.Errorf("%s does not depend on %s", k.Metadata.Name, previous.Metadata.Name)
		}
		for _, object := range manifests(t, "examples/"+k.Spec.Path+"/*.yaml") {
			if k.Spec.Prune != (object.Kind == "ClusterPool") {
				t.Errorf("%s has prune: %t and the %s %s", k.Metadata.Name, k.Spec.Prune, object.Kind, object.Metadata.Name)
			}
		}
		previous = k
	}
	if !previous.Spec.Prune {
		t.Errorf("the last Kustomization is %q, want that of the pools", previous.Metadata.Name)
	}
}

func TestGitOpsExamplesBindShippedRoles(t *testing.T) {
	shipped := manifests(t, "config/2*.yaml")
	for _, binding := range manifests(t, "examples/gitops/clusters/namespaces/*.yaml") {
		ref := binding.RoleRef
		if ref.Name != "" && !slices.ContainsFunc(shipped, func(m manifest) bool { return m.Kind == ref.Kind && m.Metadata.Name == ref.Name }) {
			t.Errorf("%s %s binds the unknown %s %s", binding.Kind, binding.Metadata.Name, ref.Kind, ref.Name)
		}
	}
}

// Pipelines-as-Code looks in the repository for each Task of Tekton's own API that has no resolver (pkg/resolve: inlineTasks).
func TestPipelinesAsCodeNeedsNoOtherFile(t *testing.T) {
	const file = "../examples/pipelines-as-code/.tekton/pull-request.yaml"
	run, s := decode(t, file, []byte(readFile(t, file)), &pipelinev1.PipelineRun{}), load(t)
	for _, task := range allTasks(&pipelinev1.Pipeline{Spec: *run.Spec.PipelineSpec}) {
		if ref := task.TaskRef; ref != nil && ref.Resolver == "" && (ref.APIVersion == "" || strings.HasPrefix(ref.APIVersion, "tekton.dev/")) {
			t.Errorf("Pipelines-as-Code cannot find the Task %q", ref.Name)
		}
		if ref := task.TaskRef; ref != nil {
			if ref.IsCustomTask() {
				t.Errorf("Tekton Chains would not sign a run with the custom task %s", task.Name)
			}
			task.TaskRef = installedTask(ref)
		}
		checkParams(t, "task "+task.Name, task.Params, s.specOf(&task).Params)
	}
}

// installedTask returns a plain reference to the Task that a resolver's param names.
func installedTask(ref *pipelinev1.TaskRef) *pipelinev1.TaskRef {
	for _, p := range ref.Params {
		if p.Name == "name" {
			return &pipelinev1.TaskRef{Name: p.Value.StringVal}
		}
	}
	return ref
}
