package instance

import (
	"context"
	"fmt"

	tekton "github.com/tektoncd/pipeline/pkg/apis/pipeline"
	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/base/topology"
	"opdev.io/guestcluster/internal/controller/provider"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/instance/resources"
	"opdev.io/guestcluster/pkg/runs"
)

// startDeprovision creates the run that next names and records it there, or says what it waits for.
func (r *Reconciler) startDeprovision(ctx context.Context, i *v1alpha1.ClusterInstance, next *plan.DeprovisionPlan) error {
	if err := r.authorise(ctx, i); err != nil {
		return err
	}
	status := next.Status.Run
	active, err := r.stillActive(ctx, i, status.Name)
	if err != nil || active != "" {
		next.Message = plan.DeprovisionMessage(i, "waiting for the end of "+active)
		return err
	}
	pipeline, tasks, err := r.catalog.Lookup(next.Status.Pipeline)
	if err != nil {
		return err
	}
	want, err := runs.BuildDeprovision(runs.Input{Instance: i, Pipeline: pipeline, Tasks: tasks, Attempt: status.Attempt, Now: r.clock.Now()})
	if err != nil {
		return err
	}
	if err := provider.CheckFresh(ctx, r.client, i); err != nil {
		return err
	}
	if err := r.grantState(ctx, i); err != nil {
		return err
	}
	if err := r.grantStepRole(ctx, i, pipeline); err != nil {
		return err
	}
	if status.UID, err = r.createRun(ctx, i, want); err != nil {
		return err
	}
	status.StartedAt, next.Status.NextAttemptTime = new(metav1.NewTime(r.clock.Now())), nil
	return nil
}

// stillActive names another run or its pod, which could still create external
// resources, or a garbage collection that would delete or orphan the new run.
func (r *Reconciler) stillActive(ctx context.Context, i *v1alpha1.ClusterInstance, own string) (string, error) {
	for _, finalizer := range i.Finalizers {
		if i.DeletionTimestamp != nil && (finalizer == metav1.FinalizerDeleteDependents || finalizer == metav1.FinalizerOrphanDependents) {
			return "garbage collection (finalizer " + finalizer + ")", nil
		}
	}
	selector := metav1.ListOptions{LabelSelector: guestcluster.InstanceUIDLabel + "=" + string(i.UID)}
	list, err := r.tekton.TektonV1().PipelineRuns(i.Namespace).List(ctx, selector)
	if err != nil {
		return "", fmt.Errorf("list PipelineRuns: %w", err)
	}
	for _, run := range list.Items {
		if run.Name != own && !run.IsDone() && run.DeletionTimestamp == nil {
			return "PipelineRun " + run.Name, nil
		}
	}
	pods, err := r.kube.CoreV1().Pods(i.Namespace).List(ctx, selector)
	if err != nil {
		return "", fmt.Errorf("list pods: %w", err)
	}
	for _, pod := range pods.Items {
		ended := pod.Status.Phase == corev1.PodSucceeded || pod.Status.Phase == corev1.PodFailed
		if run := pod.Labels[tekton.PipelineRunLabelKey]; run != "" && run != own && !ended {
			return "pod " + pod.Name, nil
		}
	}
	return "", nil
}

// ensureState creates the state Secret and returns the rule that allows steps to write it.
func (r *Reconciler) ensureState(ctx context.Context, i *v1alpha1.ClusterInstance) (rbacv1.PolicyRule, error) {
	want := resources.StateSecret(i)
	_, err := provider.Ensure(ctx, r.kube.CoreV1().Secrets(i.Namespace), i, "Secret", want.Name, provider.IfFresh(ctx, r.client, i, want))
	return topology.WriteRule("secrets", want.Name), err
}

func (r *Reconciler) grantState(ctx context.Context, i *v1alpha1.ClusterInstance) error {
	rule, err := r.ensureState(ctx, i)
	if err != nil {
		return err
	}
	role := &rbacv1.Role{ObjectMeta: i.ChildMeta(i.DeprovisionName()), Rules: []rbacv1.PolicyRule{rule}}
	if _, err := provider.Ensure(ctx, r.kube.RbacV1().Roles(i.Namespace), i, "Role", role.Name, provider.Always(role)); err != nil {
		return err
	}
	_, err = r.bindDeprovision(ctx, i, role.Name, "Role", role.Name)
	return err
}

// grantStepRole binds the ClusterRole that the deprovision Pipeline names, or else that of the provisioning Pipeline.
func (r *Reconciler) grantStepRole(ctx context.Context, i *v1alpha1.ClusterInstance, pipeline *pipelinev1.Pipeline) error {
	role, named := pipeline.Annotations[guestcluster.StepRoleAnnotation]
	if provisioning, _, err := r.catalog.Lookup(i.Spec.Provisioning.Pipeline); !named && err == nil {
		role = provisioning.Annotations[guestcluster.StepRoleAnnotation]
	}
	child := deprovisionStepsBinding(i)
	if role == "" {
		_, err := r.remove(ctx, i, child)
		return err
	}
	binding, err := r.bindDeprovision(ctx, i, child.Name, "ClusterRole", role)
	if err == nil && binding.RoleRef.Name != role {
		// The annotation changed since the last attempt, and a roleRef is immutable.
		if _, err = r.remove(ctx, i, child); err == nil {
			_, err = r.bindDeprovision(ctx, i, child.Name, "ClusterRole", role)
		}
	}
	return mayNotBind(err, role, "annotation "+guestcluster.StepRoleAnnotation)
}

func (r *Reconciler) bindDeprovision(ctx context.Context, i *v1alpha1.ClusterInstance, name, kind, role string) (*rbacv1.RoleBinding, error) {
	return provider.Ensure(ctx, r.kube.RbacV1().RoleBindings(i.Namespace), i, "RoleBinding", name, provider.Always(&rbacv1.RoleBinding{
		ObjectMeta: i.ChildMeta(name),
		RoleRef:    rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: kind, Name: role},
		Subjects:   []rbacv1.Subject{{Kind: rbacv1.ServiceAccountKind, Name: i.DeprovisionName(), Namespace: i.Namespace}},
	}))
}

func deprovisionStepsBinding(i *v1alpha1.ClusterInstance) provider.Child {
	return provider.Child{Resource: provider.RoleBindings, Kind: "RoleBinding", Name: i.DeprovisionName() + "-steps"}
}
