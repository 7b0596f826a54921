package runs

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// everyKind is valid both as template.workspaces and as the workspaces of a PipelineRun.
const everyKind = `
- {name: keys, secret: {secretName: cloud}}
- {name: settings, configMap: {name: cloud}}
- {name: scratch, emptyDir: {}}
- name: source
  volumeClaimTemplate: {spec: {accessModes: [ReadWriteMany], storageClassName: fast, resources: {requests: {storage: 2Gi}}}}`

func declare(p *pipelinev1.Pipeline, names ...string) *pipelinev1.Pipeline {
	for _, name := range names {
		p.Spec.Workspaces = append(p.Spec.Workspaces, pipelinev1.PipelineWorkspaceDeclaration{Name: name})
	}
	return p
}

func TestEntriesArePassedOnUnchanged(t *testing.T) {
	run := build(t, func(in *Input) {
		in.Instance.Spec.Template.Workspaces = *fromYAML[[]v1alpha1.Workspace](t, everyKind+"\n- {name: of-the-setup, emptyDir: {}}")
		declare(in.Pipeline, "keys", "settings", "scratch", "source")
	})
	claim := run.Spec.Workspaces[3].VolumeClaimTemplate
	if !metav1.IsControlledBy(claim, instance()) || !HasClaim(run) {
		t.Errorf("the claim has the owners %v", claim.OwnerReferences)
	}
	claim.ObjectMeta = metav1.ObjectMeta{}
	if diff := cmp.Diff(*fromYAML[[]pipelinev1.WorkspaceBinding](t, everyKind), run.Spec.Workspaces); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestOnlyTypeCustomProvisionsWithEntries(t *testing.T) {
	run := build(t, func(in *Input) {
		in.Instance.Spec.Type = v1alpha1.TypeHost
		in.Instance.Spec.Template.Workspaces = *fromYAML[[]v1alpha1.Workspace](t, "[{name: credentials, secret: {secretName: git}}]")
		in.Pipeline.Spec.Workspaces = []pipelinev1.PipelineWorkspaceDeclaration{{Name: "credentials", Optional: true}}
	})
	if len(run.Spec.Workspaces) > 0 {
		t.Errorf("got %v", run.Spec.Workspaces)
	}
}

func TestATeardownPrefersItsInstancesEntries(t *testing.T) {
	in := Input{Instance: instance(), Pipeline: declare(goodPipeline(), "keys", "settings"), Tasks: goodTasks()}
	in.Instance.Spec.Template.Workspaces = *fromYAML[[]v1alpha1.Workspace](t, "[{name: keys, secret: {secretName: old}}, {name: a, emptyDir: {}}]")
	if _, err := BuildDeprovision(in, nil); err == nil || !strings.Contains(err.Error(), `"settings" is not bound`) {
		t.Errorf("got %v without the pool's entries", err)
	}
	run, err := BuildDeprovision(in, *fromYAML[[]v1alpha1.Workspace](t, everyKind))
	if err != nil {
		t.Fatal(err)
	}
	want := *fromYAML[[]pipelinev1.WorkspaceBinding](t, "[{name: keys, secret: {secretName: old}}, {name: settings, configMap: {name: cloud}}]")
	if diff := cmp.Diff(want, run.Spec.Workspaces); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestEntriesMustBeUsedAndKeepNoState(t *testing.T) {
	entries, random := *fromYAML[[]v1alpha1.Workspace](t, everyKind), rand.New(rand.NewPCG(142, 0))
	for range 300 {
		var names [3][]string
		for _, entry := range entries {
			for i := range names {
				if random.IntN(2) == 0 {
					names[i] = append(names[i], entry.Name)
				}
			}
		}
		both := func(name string) bool { return slices.Contains(names[1], name) && slices.Contains(names[2], name) }
		allUsed := len(slices.Compact(slices.Sorted(slices.Values(slices.Concat(names[:]...))))) == len(entries)
		pipeline := func(i int) *pipelinev1.Pipeline { return declare(&pipelinev1.Pipeline{}, names[i]...) }
		problem := EntriesProblem(entries, pipeline(0), pipeline(1), pipeline(2))
		if valid := allUsed && !both("scratch") && !both("source"); valid != (problem == "") {
			t.Fatalf("got %q for the setup, provisioning and teardown of %q", problem, names)
		}
	}
}
