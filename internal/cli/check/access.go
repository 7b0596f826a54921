package check

import (
	"context"

	authorizationv1 "k8s.io/api/authorization/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"opdev.io/guestcluster/internal/cli/kubeapi"
	"opdev.io/guestcluster/internal/cli/optin"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
)

type permission = authorizationv1.ResourceAttributes

func (c *checker) to(verb string, resource schema.GroupVersionResource) permission {
	return permission{Namespace: c.Namespace, Verb: verb, Group: resource.Group, Resource: resource.Resource}
}

func (c *checker) controllerCan(ctx context.Context, permissions ...permission) (bool, error) {
	allowed, err := c.accountCan(ctx, guestcluster.SystemNamespace, optin.Controller, permissions...)
	c.controllerLacks = c.controllerLacks || !allowed
	return allowed, err
}

func accountUser(namespace, name string) string {
	return "system:serviceaccount:" + namespace + ":" + name
}

func accountGroups(namespace string) []string {
	return []string{"system:authenticated", "system:serviceaccounts", "system:serviceaccounts:" + namespace}
}

// accountCan asks the authorizer, so bindings of any name count.
func (c *checker) accountCan(ctx context.Context, namespace, name string, permissions ...permission) (bool, error) {
	for _, p := range permissions {
		allowed, err := c.review(ctx, authorizationv1.SubjectAccessReviewSpec{
			User:               accountUser(namespace, name),
			Groups:             accountGroups(namespace),
			ResourceAttributes: &p,
		})
		if err != nil {
			return false, &kubeapi.Error{What: "review access in " + kubeapi.Scope(p.Namespace), Err: err}
		}
		if !allowed {
			return false, nil
		}
	}
	return true, nil
}

// review prefers the local review, which a namespace's admin may create.
func (c *checker) review(ctx context.Context, spec authorizationv1.SubjectAccessReviewSpec) (bool, error) {
	if namespace := spec.ResourceAttributes.Namespace; namespace != "" {
		local := &authorizationv1.LocalSubjectAccessReview{Namespace: namespace, Spec: spec}
		local, err := c.reviews.LocalSubjectAccessReviews(namespace).Create(ctx, local, metav1.CreateOptions{})
		return err == nil && local.Status.Allowed, err
	}
	review, err := c.reviews.SubjectAccessReviews().Create(ctx, &authorizationv1.SubjectAccessReview{Spec: spec}, metav1.CreateOptions{})
	return err == nil && review.Status.Allowed, err
}

func (c *checker) userCan(ctx context.Context, permissions ...permission) (bool, error) {
	for _, p := range permissions {
		review := &authorizationv1.SelfSubjectAccessReview{Spec: authorizationv1.SelfSubjectAccessReviewSpec{ResourceAttributes: &p}}
		review, err := c.reviews.SelfSubjectAccessReviews().Create(ctx, review, metav1.CreateOptions{})
		if err != nil || !review.Status.Allowed {
			return false, err
		}
	}
	return true, nil
}
