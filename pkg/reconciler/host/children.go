package host

import (
	"context"
	"errors"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/controller/decision"
	"opdev.io/guestcluster/internal/controller/hostclient"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/claim"
)

func childMeta(inventory *v1alpha1.HostInventory, owner metav1.OwnerReference, name string) metav1.ObjectMeta {
	return plan.InventoryTemplate(inventory).Meta(metav1.ObjectMeta{
		Namespace: inventory.Namespace, Name: name, OwnerReferences: []metav1.OwnerReference{owner},
		Labels: map[string]string{guestcluster.ManagedByLabel: guestcluster.ManagedBy, guestcluster.InventoryLabel: inventory.Name},
	})
}

// accountName names the ServiceAccount of an inventory's runs, its Role and its RoleBinding.
func accountName(inventory *v1alpha1.HostInventory) string {
	return "gc-" + runName(inventory, "hosts", "")
}

type creator[T metav1.Object] interface {
	Get(ctx context.Context, name string, o metav1.GetOptions) (T, error)
	Create(ctx context.Context, object T, o metav1.CreateOptions) (T, error)
}

// ensure returns the live object, created if it is absent. One that has
// another controller is returned with a problem.
func ensure[T metav1.Object](ctx context.Context, c creator[T], kind string, want T) (T, error) {
	live, err := c.Get(ctx, want.GetName(), metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		live, err = c.Create(ctx, want, metav1.CreateOptions{})
		if err == nil {
			decision.LogOwner(ctx, want, "ChildCreated", "created "+kind+" "+want.GetName())
		}
	}
	if err != nil {
		var none T
		return none, fmt.Errorf("create %s %s: %w", kind, want.GetName(), err)
	}
	if owner := metav1.GetControllerOf(live); owner == nil || owner.UID != metav1.GetControllerOf(want).UID {
		return live, foreignObject(kind, want.GetName())
	}
	return live, nil
}

// ensureState creates the host's state ConfigMap, or keeps a restored one. It has no owner:
// a foreground deletion of the Host would collect the baseline before the reset needs it.
func (r *dependencies) ensureState(ctx context.Context, inventory *v1alpha1.HostInventory, h *v1alpha1.Host) error {
	configMaps := r.kube.CoreV1().ConfigMaps(h.Namespace)
	live, err := configMaps.Get(ctx, h.StateName(), metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		want := &corev1.ConfigMap{ObjectMeta: childMeta(inventory, h.OwnerReference(), h.StateName())}
		want.OwnerReferences = nil
		live, err = configMaps.Create(ctx, want, metav1.CreateOptions{})
		if err == nil {
			decision.Created(ctx, h, "ConfigMap", want.Name)
		}
	}
	if err != nil {
		return fmt.Errorf("create ConfigMap %s: %w", h.StateName(), err)
	}
	if live.Labels[guestcluster.InventoryLabel] != inventory.Name {
		return foreignObject("ConfigMap", live.Name)
	}
	return nil
}

// deleteState deletes the state ConfigMap of a Host that is being finalized.
// Revoked permissions do not hold up the deletion.
func (r *dependencies) deleteState(ctx context.Context, h *v1alpha1.Host) error {
	configMaps := r.kube.CoreV1().ConfigMaps(h.Namespace)
	live, err := configMaps.Get(ctx, h.StateName(), metav1.GetOptions{})
	if err == nil && live.Labels[guestcluster.InventoryLabel] == h.Spec.InventoryRef.Name {
		// A later Host with this address uses the same name.
		if err := hostclient.Unchanged(ctx, r.hosts.Hosts(h.Namespace).Client, h); err != nil {
			return err
		}
		err = configMaps.Delete(ctx, live.Name, claim.OnlyThis(live.UID))
		if err == nil {
			decision.Deleted(ctx, h, "ConfigMap", live.Name)
		}
	}
	if err != nil && !apierrors.IsNotFound(err) && !apierrors.IsForbidden(err) {
		return fmt.Errorf("delete ConfigMap %s: %w", h.StateName(), err)
	}
	return nil
}

// ensureAccount lets the inventory's runs write the state ConfigMaps of its hosts, and nothing else.
func (r *dependencies) ensureAccount(ctx context.Context, inventory *v1alpha1.HostInventory) error {
	meta := childMeta(inventory, inventory.OwnerReference(), accountName(inventory))
	rule := rbacv1.PolicyRule{APIGroups: []string{""}, Resources: []string{"configmaps"}, Verbs: []string{"get", "patch"}}
	for _, h := range r.hosts.HostsOf(inventory.Namespace, inventory.Name) {
		rule.ResourceNames = append(rule.ResourceNames, h.StateName())
	}
	if len(rule.ResourceNames) == 0 { // a rule without names would cover every ConfigMap
		return errors.New("the inventory has no Hosts")
	}
	if _, err := ensure(ctx, r.kube.CoreV1().ServiceAccounts(meta.Namespace), "ServiceAccount", &corev1.ServiceAccount{ObjectMeta: meta}); err != nil {
		return err
	}
	roles, rules := r.kube.RbacV1().Roles(meta.Namespace), []rbacv1.PolicyRule{rule}
	role, err := ensure(ctx, roles, "Role", &rbacv1.Role{ObjectMeta: meta, Rules: rules})
	if err != nil {
		return err
	}
	if !equality.Semantic.DeepEqual(role.Rules, rules) {
		role.ObjectMeta, role.Rules = plan.InventoryTemplate(inventory).Meta(role.ObjectMeta), rules
		if _, err := roles.Update(ctx, role, metav1.UpdateOptions{}); err != nil {
			return fmt.Errorf("update Role %s: %w", role.Name, err)
		}
	}
	_, err = ensure(ctx, r.kube.RbacV1().RoleBindings(meta.Namespace), "RoleBinding", &rbacv1.RoleBinding{
		ObjectMeta: meta,
		RoleRef:    rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "Role", Name: meta.Name},
		Subjects:   []rbacv1.Subject{{Kind: rbacv1.ServiceAccountKind, Namespace: meta.Namespace, Name: meta.Name}},
	})
	return err
}
