package server

import (
	"context"
	"path/filepath"
	"testing"
	"time"

	authorizationv1 "k8s.io/api/authorization/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
)

// Tenant returns the configuration of a new user who has the ClusterRole edit or admin in
// a namespace, with the rules that config/ aggregates to it. It needs Options.ControllerManager.
func (s *Server) Tenant(t testing.TB, namespace, role string) *rest.Config {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatalf("bind %s in %s: %v", role, namespace, err)
		}
	}
	roles, err := ReadFile(filepath.Join(Root(), "config", "204-aggregated-roles.yaml"))
	must(err)
	for _, object := range roles {
		must(s.Apply(t.Context(), object))
	}
	user := s.Name(role)
	_, err = s.Kube.RbacV1().RoleBindings(namespace).Create(t.Context(), &rbacv1.RoleBinding{
		ObjectMeta: metav1.ObjectMeta{Name: user},
		RoleRef:    rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: role},
		Subjects:   []rbacv1.Subject{{APIGroup: rbacv1.GroupName, Kind: rbacv1.UserKind, Name: user}},
	}, metav1.CreateOptions{})
	must(err)
	config, err := s.ConfigFor(user)
	must(err)
	config = Fast(config)

	resource := map[string]string{"edit": "clusterleases", "admin": "clusterpools"}[role]
	reviews := kubernetes.NewForConfigOrDie(config).AuthorizationV1().SelfSubjectAccessReviews()
	review := &authorizationv1.SelfSubjectAccessReview{Spec: authorizationv1.SelfSubjectAccessReviewSpec{
		ResourceAttributes: &authorizationv1.ResourceAttributes{Namespace: namespace, Verb: "create", Group: guestcluster.GroupName, Resource: resource}}}
	must(wait.PollUntilContextTimeout(t.Context(), 100*time.Millisecond, time.Minute, true, func(ctx context.Context) (bool, error) {
		answer, err := reviews.Create(ctx, review, metav1.CreateOptions{})
		return err == nil && answer.Status.Allowed, err
	}))
	return config
}
