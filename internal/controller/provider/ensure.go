package provider

import (
	"context"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/controller/decision"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/client/clientset/versioned"
	"opdev.io/guestcluster/pkg/reconciler/instance/resources"
)

// creator is the part of a typed client that Ensure needs.
type creator[T metav1.Object] interface {
	Get(ctx context.Context, name string, o metav1.GetOptions) (T, error)
	Create(ctx context.Context, object T, o metav1.CreateOptions) (T, error)
}

// Ensure returns the child of that name, made if it is absent. An object of
// another owner is never written.
func Ensure[T metav1.Object](ctx context.Context, c creator[T], i metav1.Object, kind, name string, build func() (T, error)) (T, error) {
	var none T
	live, err := c.Get(ctx, name, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		want, buildErr := build()
		if buildErr != nil {
			return none, fmt.Errorf("build %s %s: %w", kind, name, buildErr)
		}
		live, err = c.Create(ctx, want, metav1.CreateOptions{})
		if err == nil {
			decision.Created(ctx, i, kind, name)
		}
		if apierrors.IsAlreadyExists(err) {
			live, err = c.Get(ctx, name, metav1.GetOptions{})
		}
	}
	if err != nil {
		return none, fmt.Errorf("create %s %s: %w", kind, name, err)
	}
	if !owns(i, live) {
		return none, &ForeignError{Kind: kind, Namespace: live.GetNamespace(), Name: name}
	}
	return live, nil
}

// owns allows children in other namespaces to instances only.
func owns(owner, child metav1.Object) bool {
	if i, ok := owner.(*v1alpha1.ClusterInstance); ok {
		return resources.Owns(i, child)
	}
	return metav1.IsControlledBy(child, owner)
}

// Owner is an instance or an SSHCluster whose API is exposed.
type Owner struct {
	Object metav1.Object
	// Fresh returns a conflict if the object changed since it was read.
	Fresh func() error
}

// Owner returns an instance as an Owner.
func (b *Base) Owner(ctx context.Context, i *v1alpha1.ClusterInstance) Owner {
	return Owner{Object: i, Fresh: func() error { return CheckFresh(ctx, b.Client, i) }}
}

func ensureOwned[T metav1.Object](ctx context.Context, c creator[T], o Owner, kind string, want T) (T, error) {
	return Ensure(ctx, c, o.Object, kind, want.GetName(), func() (T, error) { return want, o.Fresh() })
}

// Always adapts a builder that cannot fail.
func Always[T any](object T) func() (T, error) {
	return func() (T, error) { return object, nil }
}

// IfFresh builds a child only for an instance that is as it was read: with an
// old cache, what another leader destroyed would be made again and again.
func IfFresh[T any](ctx context.Context, client versioned.Interface, i *v1alpha1.ClusterInstance, object T) func() (T, error) {
	return func() (T, error) { return object, CheckFresh(ctx, client, i) }
}

// CheckFresh refuses to make anything for an instance that changed since it was
// read: a leader with an old cache could otherwise start a second run.
func CheckFresh(ctx context.Context, client versioned.Interface, i *v1alpha1.ClusterInstance) error {
	live, err := client.GuestclusterV1alpha1().ClusterInstances(i.Namespace).Get(ctx, i.Name, metav1.GetOptions{})
	if err != nil {
		return fmt.Errorf("read instance: %w", err)
	}
	if live.UID != i.UID || live.ResourceVersion != i.ResourceVersion {
		return apierrors.NewConflict(v1alpha1.Resource("clusterinstances"), i.Name, fmt.Errorf("it changed since it was read"))
	}
	return nil
}
