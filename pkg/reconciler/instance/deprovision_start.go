package instance

import (
	"context"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/base/topology"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/reconciler/instance/resources"
	"opdev.io/guestcluster/pkg/reconciler/internal/driver"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
	"opdev.io/guestcluster/pkg/reconciler/internal/provider"
	"opdev.io/guestcluster/pkg/runs"
)

// buildDeprovision returns the run that status names, once no earlier run can create external resources.
func (r *Reconciler) buildDeprovision(ctx context.Context, i *v1alpha1.ClusterInstance, status v1alpha1.DeprovisionStatus) (*pipelinev1.PipelineRun, error) {
	if err := r.authorise(ctx, i); err != nil {
		return nil, err
	}
	if err := driver.AwaitEnd(ctx, r.clients(), i.Namespace, i.UID, status.Run.Name, v1alpha1.ReasonDeprovisioning); err != nil {
		return nil, err
	}
	for _, finalizer := range i.Finalizers {
		// It would delete or orphan the new run.
		if i.DeletionTimestamp != nil && (finalizer == metav1.FinalizerDeleteDependents || finalizer == metav1.FinalizerOrphanDependents) {
			return nil, kit.Waitf(v1alpha1.ReasonDeprovisioning, "waiting for the end of garbage collection (finalizer %s)", finalizer)
		}
	}
	pipeline, tasks, err := r.catalog.Lookup(status.Pipeline)
	if err != nil {
		return nil, err
	}
	var ofPool []v1alpha1.Workspace
	if pool := r.ownPool(i); pool != nil {
		ofPool = pool.Spec.Template.Workspaces
	}
	in := runs.Input{Instance: i, Pipeline: pipeline, Tasks: tasks, Attempt: status.Run.Attempt, Now: r.clock.Now()}
	run, err := runs.BuildDeprovision(in, ofPool)
	if err != nil {
		return nil, err
	}
	if err := kit.CheckFresh(ctx, r.client, i); err != nil {
		return nil, err
	}
	if err := r.grantState(ctx, i); err != nil {
		return nil, err
	}
	if err := r.grantDeprovisionRole(ctx, i, status.Pipeline); err != nil {
		return nil, err
	}
	return r.withAccount(ctx, i, run)
}

// ensureState creates the state Secret and returns the rule that allows steps to write it.
func (r *Reconciler) ensureState(ctx context.Context, i *v1alpha1.ClusterInstance) (rbacv1.PolicyRule, error) {
	want := resources.StateSecret(i)
	_, err := kit.EnsureOwned(ctx, r.kube.CoreV1().Secrets(i.Namespace), kit.InstanceOwner(ctx, r.client, i), "Secret", want)
	return topology.WriteRule("secrets", want.Name), err
}

func (r *Reconciler) grantState(ctx context.Context, i *v1alpha1.ClusterInstance) error {
	rule, err := r.ensureState(ctx, i)
	if err != nil {
		return err
	}
	role := &rbacv1.Role{ObjectMeta: i.ChildMeta(i.DeprovisionName()), Rules: []rbacv1.PolicyRule{rule}}
	if _, err := kit.EnsureOwned(ctx, r.kube.RbacV1().Roles(i.Namespace), kit.Owner{Object: i}, "Role", role); err != nil {
		return err
	}
	_, err = kit.EnsureOwned(ctx, r.kube.RbacV1().RoleBindings(i.Namespace), kit.Owner{Object: i}, "RoleBinding", deprovisionBinding(i, role.Name, "Role", role.Name))
	return err
}

func deprovisionBinding(i *v1alpha1.ClusterInstance, name, kind, role string) *rbacv1.RoleBinding {
	return &rbacv1.RoleBinding{
		ObjectMeta: i.ChildMeta(name),
		RoleRef:    rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: kind, Name: role},
		Subjects:   []rbacv1.Subject{{Kind: rbacv1.ServiceAccountKind, Name: i.DeprovisionName(), Namespace: i.Namespace}},
	}
}

func deprovisionStepsBinding(i *v1alpha1.ClusterInstance) provider.Child {
	return provider.Child{Resource: provider.RoleBindings, Kind: "RoleBinding", Name: i.DeprovisionName() + "-steps"}
}
