package runs

import (
	"fmt"
	"slices"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// cleanupAnnotation makes Tekton delete a run's PVC when the run ends, instead of when the run is deleted.
const cleanupAnnotation = "tekton.dev/auto-cleanup-pvc"

// ProvisionsWithWorkspaces reports whether a type's provisioning and deprovision Pipelines get template.workspaces.
// Those of the built-in types do not, so that a workspace meant for the setup Pipeline cannot replace one of theirs.
func ProvisionsWithWorkspaces(kind v1alpha1.ClusterType) bool { return kind == v1alpha1.TypeCustom }

// bindWorkspaces binds the workspaces that a Pipeline declares, each to the first entry of its name.
func bindWorkspaces(run *pipelinev1.PipelineRun, in Input, entries []v1alpha1.Workspace) {
	for _, declared := range in.Pipeline.Spec.Workspaces {
		entry, ok := entryNamed(entries, declared.Name)
		binding := pipelinev1.WorkspaceBinding{Name: declared.Name}
		switch {
		case !ok:
			continue
		case entry.Secret != nil:
			binding.Secret = &corev1.SecretVolumeSource{SecretName: string(entry.Secret.SecretName)}
		case entry.ConfigMap != nil:
			binding.ConfigMap = &corev1.ConfigMapVolumeSource{}
			binding.ConfigMap.Name = string(entry.ConfigMap.Name)
		case entry.VolumeClaimTemplate != nil:
			binding.VolumeClaimTemplate = claimTemplate(in.Instance, entry.VolumeClaimTemplate.Spec)
			metav1.SetMetaDataAnnotation(&run.ObjectMeta, cleanupAnnotation, "true")
		default:
			binding.EmptyDir = &corev1.EmptyDirVolumeSource{}
		}
		run.Spec.Workspaces = append(run.Spec.Workspaces, binding)
	}
}

// claimTemplate returns a PVC template whose owner is the instance. Tekton normally makes the run the owner instead.
// But with its setting "coschedule: pipelineruns", a StatefulSet creates the PVC, and without this owner the PVC would
// remain if the run is deleted before it ends.
func claimTemplate(i *v1alpha1.ClusterInstance, spec v1alpha1.WorkspaceClaimSpec) *corev1.PersistentVolumeClaim {
	claim := &corev1.PersistentVolumeClaim{ObjectMeta: i.ChildMeta("")}
	claim.Spec.AccessModes = spec.AccessModes
	claim.Spec.Resources.Requests = corev1.ResourceList{corev1.ResourceStorage: spec.Resources.Requests.Storage}
	if spec.StorageClassName != "" {
		claim.Spec.StorageClassName = new(string(spec.StorageClassName))
	}
	return claim
}

// HasClaim reports whether Tekton creates a PersistentVolumeClaim for a run.
func HasClaim(run *pipelinev1.PipelineRun) bool {
	return slices.ContainsFunc(run.Spec.Workspaces, func(w pipelinev1.WorkspaceBinding) bool { return w.VolumeClaimTemplate != nil })
}

func entryNamed(entries []v1alpha1.Workspace, name string) (v1alpha1.Workspace, bool) {
	if n := slices.IndexFunc(entries, func(w v1alpha1.Workspace) bool { return w.Name == name }); n >= 0 {
		return entries[n], true
	}
	return v1alpha1.Workspace{}, false
}

// declaresWorkspace is false for a nil Pipeline.
func declaresWorkspace(p *pipelinev1.Pipeline, name string) bool {
	named := func(w pipelinev1.PipelineWorkspaceDeclaration) bool { return w.Name == name }
	return p != nil && slices.ContainsFunc(p.Spec.Workspaces, named)
}

// bindingProblem finds a required workspace that no entry of template.workspaces binds.
func bindingProblem(declared []pipelinev1.PipelineWorkspaceDeclaration, entries []v1alpha1.Workspace) string {
	for _, w := range declared {
		switch _, bound := entryNamed(entries, w.Name); {
		case bound, w.Optional:
		case isKubeconfig(w):
			return fmt.Sprintf("workspace %q is bound only for a setup: rename it, and add it to template.workspaces", w.Name)
		default:
			return fmt.Sprintf("workspace %q is not bound: add it to the pool's template.workspaces", w.Name)
		}
	}
	return ""
}

// EntriesProblem finds an entry of template.workspaces that no Pipeline declares, or that provisioning and deprovision
// share although it starts empty in each run. Pass nil for a Pipeline that the pool lacks or that gets no workspaces.
func EntriesProblem(entries []v1alpha1.Workspace, setup, provision, deprovision *pipelinev1.Pipeline) string {
	for _, w := range entries {
		creates, deletes := declaresWorkspace(provision, w.Name), declaresWorkspace(deprovision, w.Name)
		startsEmpty := w.EmptyDir != nil || w.VolumeClaimTemplate != nil
		switch {
		case !creates && !deletes && !declaresWorkspace(setup, w.Name):
			return fmt.Sprintf("template.workspaces has %q, which no Pipeline declares: remove it, or declare it in "+
				"the setup Pipeline or in a Pipeline of type custom", w.Name)
		case creates && deletes && startsEmpty:
			return fmt.Sprintf("template.workspaces has %q, which Pipelines %q and %q both declare, but it starts empty in each run: "+
				"keep state in the state Secret, and give each Pipeline's scratch space its own entry", w.Name, provision.Name, deprovision.Name)
		}
	}
	return ""
}
