package instance

import (
	"context"
	"errors"
	"strings"

	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/base/steprole"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/instance/resources"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
)

// lend creates the RoleBinding of a step role that is allowed in the namespace.
func (r *Reconciler) lend(ctx context.Context, i *v1alpha1.ClusterInstance, want *rbacv1.RoleBinding) error {
	if want.RoleRef.Name == "" {
		return nil
	}
	if err := r.clients().AuthorizeRoles(ctx, i.Namespace, want.RoleRef.Name); err != nil {
		return err
	}
	return r.bindRole(ctx, i, want)
}

// bindRole creates a RoleBinding, and explains it if the API server refuses what it grants.
func (r *Reconciler) bindRole(ctx context.Context, i *v1alpha1.ClusterInstance, want *rbacv1.RoleBinding) error {
	_, err := kit.EnsureOwned(ctx, r.kube.RbacV1().RoleBindings(want.Namespace), kit.Owner{Object: i}, "RoleBinding", want)
	if err != nil && strings.Contains(err.Error(), "attempting to grant RBAC permissions") {
		return kit.AccessMissing(steprole.NotAllowed(want.Namespace, want.RoleRef.Name))
	}
	return err
}

// boundRole returns the role of one of the instance's RoleBindings, or "".
func (r *Reconciler) boundRole(ctx context.Context, i *v1alpha1.ClusterInstance, name string) (string, error) {
	binding, err := r.kube.RbacV1().RoleBindings(i.Namespace).Get(ctx, name, metav1.GetOptions{})
	if apierrors.IsNotFound(err) || (err == nil && !metav1.IsControlledBy(binding, i)) {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	return binding.RoleRef.Name, nil
}

// reviewLentRoles fails an instance whose provisioning run has a role that is no longer allowed.
// Its author chooses the timeout, and could otherwise keep the role as long.
func (r *Reconciler) reviewLentRoles(ctx context.Context, i *v1alpha1.ClusterInstance) error {
	role, err := r.boundRole(ctx, i, resources.StepsBindingName(i))
	if err != nil {
		return err
	}
	problem := steprole.Misuse(i.Spec.Type, v1alpha1.PipelineName(i.Spec.Type, i.Spec.Provisioning))
	err = r.clients().AuthorizeRoles(ctx, i.Namespace, steprole.OfType(i.Spec.Type), role)
	if wait, ok := errors.AsType[*kit.WaitError](err); ok && problem == "" {
		problem = wait.Message
	}
	if problem != "" {
		return &kit.RefusedError{Reason: v1alpha1.ReasonAccessMissing, Message: problem}
	}
	return err
}

// deprovisionPipeline names the Pipeline that the instance's teardown would run, or is "".
func (r *Reconciler) deprovisionPipeline(i *v1alpha1.ClusterInstance) string {
	return plan.DeprovisionPipeline(i, r.ownPool(i))
}

// ownPool returns the pool that has created the instance, or nil if there is none or it is gone.
func (r *Reconciler) ownPool(i *v1alpha1.ClusterInstance) *v1alpha1.ClusterPool {
	if i.Standalone() {
		return nil
	}
	pool, err := r.pools.ClusterPools(i.Namespace).Get(i.Spec.PoolRef.Name)
	if err != nil || pool.UID != i.Spec.PoolRef.UID {
		return nil
	}
	return pool
}

// secureDeprovisionRole binds the role ahead of time for an instance that lacks it: one of an earlier
// release, or one whose pool has named the Pipeline since. The pool and the teardown report obstacles.
func (r *Reconciler) secureDeprovisionRole(ctx context.Context, i *v1alpha1.ClusterInstance) error {
	name := r.deprovisionPipeline(i)
	if name == "" {
		return nil
	}
	// A role that is bound stays, because the teardown falls back on its Pipeline.
	if bound, err := r.boundRole(ctx, i, deprovisionStepsBinding(i).Name); err != nil || bound != "" {
		return err
	}
	if err := r.grantDeprovisionRole(ctx, i, name); kit.Classify(err, nil) == nil {
		return err
	}
	return nil
}

// grantDeprovisionRole binds the ClusterRole that a deprovision Pipeline names, or else that of the provisioning Pipeline.
// The binding precedes the cluster, and so outlasts the namespace's grant. Its ServiceAccount is created with the run.
func (r *Reconciler) grantDeprovisionRole(ctx context.Context, i *v1alpha1.ClusterInstance, name string) error {
	if problem := steprole.Misuse(i.Spec.Type, name); problem != "" {
		return kit.AccessMissing(problem)
	}
	pipeline, _, err := r.catalog.Lookup(name)
	if err != nil {
		return err
	}
	child := deprovisionStepsBinding(i)
	role, named := pipeline.Annotations[guestcluster.StepRoleAnnotation]
	if !named {
		provisioning, _, err := r.catalog.Lookup(i.Spec.Provisioning.Pipeline)
		if err != nil || steprole.Misuse(i.Spec.Type, provisioning.Name) != "" {
			return nil // what is bound stays
		}
		role = provisioning.Annotations[guestcluster.StepRoleAnnotation]
	}
	bound, err := r.boundRole(ctx, i, child.Name)
	if err != nil || bound == role {
		return err
	}
	// The instance's own Pipeline was accepted before its first run, by an earlier release too.
	if accepted := bound == "" && i.Status.Deprovision != nil && name == specifiedDeprovision(i); !accepted {
		if err := r.clients().AuthorizeRoles(ctx, i.Namespace, role); err != nil {
			return err
		}
	}
	if bound != "" { // a roleRef is immutable
		if _, err := r.remove(ctx, i, child); err != nil || role == "" {
			return err
		}
	}
	return r.bindRole(ctx, i, deprovisionBinding(i, child.Name, "ClusterRole", role))
}
