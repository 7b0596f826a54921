//go:build integration

package broker_test

import (
	"context"
	"strings"
	"testing"

	authorizationv1 "k8s.io/api/authorization/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"knative.dev/pkg/injection"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/reconciler/access"
	"opdev.io/guestcluster/pkg/reconciler/binding"
	"opdev.io/guestcluster/pkg/reconciler/instance"
	"opdev.io/guestcluster/pkg/reconciler/lease"
	"opdev.io/guestcluster/test/internal/broker"
)

// TestMachinesNeedOnlyTheirRights makes, restarts and destroys one as the
// ServiceAccount that config/ describes. It runs alone: controllers see all namespaces.
func TestMachinesNeedOnlyTheirRights(t *testing.T) {
	w := newCRCWorld(t, nil)
	config := shippedRights(t, "201-controller-rbac.yaml", "202-namespace-roles.yaml", "206-bundle-controller-rbac.yaml", "207-provision-crc-rbac.yaml")
	bindRole(t, w.namespace, access.InstancesRole)
	bindRole(t, w.namespace, "guestcluster-bind-provision-crc")
	g := newBundle(t)
	g.ready()
	// The bundle controllers would look for the run of a bundle that has none.
	broker.StartSet(t, config, broker.SetOptions{Guests: w.guests, Controllers: []injection.ControllerConstructor{
		instance.NewController, lease.NewController, binding.NewController}})
	t.Cleanup(w.giveBack)
	w.instance(g.template())
	before := w.ready(alone)
	w.halt(before.DerivedName())
	w.restarted(before)
	w.ready(alone)
	if err := w.instances.Delete(t.Context(), alone, metav1.DeleteOptions{}); err != nil {
		t.Fatal(err)
	}
	w.destroyed(before)
	w.eventually("all to go", func(ctx context.Context) string { return w.guestsLeft(ctx, "") })
	g.stands()

	w.instance(v1alpha1.ClusterTemplate{CRCVersion: g.bundle.Spec.Version, PullSecretRef: &v1alpha1.LocalReference{Name: "none"}})
	w.instanceCondition(alone, v1alpha1.ConditionReady, v1alpha1.ReasonInvalidPullSecret, "Secret "+w.namespace+"/none")
}

// TestRightToCloneGoesFirst takes it back while a run still hangs.
func TestRightToCloneGoesFirst(t *testing.T) {
	t.Parallel()
	g := newBundle(t)
	g.ready()
	w := runningCRC(t, always(broker.Act{Hang: true}))
	shippedRights(t, "207-provision-crc-rbac.yaml")
	w.instance(g.template())
	i := w.instanceCondition(alone, v1alpha1.ConditionReady, v1alpha1.ReasonRunRunning)
	for verb, want := range map[string]bool{"patch " + i.GatherName(): true, "get " + i.GatherName(): true, "patch another": false, "create ": false, "list ": false} {
		if got := w.stepsMay(i, "configmaps", verb); got != want {
			t.Errorf("the steps may %s: %t", verb, got)
		}
	}
	binding, err := w.server.Kube.RbacV1().RoleBindings(guestcluster.BundleNamespace).Get(t.Context(), i.CloneBindingName(), metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	if s := binding.Subjects[0]; binding.RoleRef.Name != guestcluster.CloneRole || s.Name != i.DerivedName() || s.Namespace != w.namespace {
		t.Errorf("role %s for %+v", binding.RoleRef.Name, s)
	}
	if err := w.instances.Delete(t.Context(), alone, metav1.DeleteOptions{}); err != nil {
		t.Fatal(err)
	}
	w.destroyed(i)
	if left := w.guestsLeft(t.Context(), ""); left != "" {
		t.Error(left)
	}
}

// stepsMay asks the API server about the instance's ServiceAccount.
func (w crcWorld) stepsMay(i *v1alpha1.ClusterInstance, resource, what string) bool {
	w.t.Helper()
	verb, name, _ := strings.Cut(what, " ")
	review, err := w.server.Kube.AuthorizationV1().SubjectAccessReviews().Create(w.t.Context(), &authorizationv1.SubjectAccessReview{
		Spec: authorizationv1.SubjectAccessReviewSpec{
			User:               "system:serviceaccount:" + w.namespace + ":" + i.DerivedName(),
			ResourceAttributes: &authorizationv1.ResourceAttributes{Namespace: w.namespace, Resource: resource, Verb: verb, Name: name},
		},
	}, metav1.CreateOptions{})
	if err != nil {
		w.t.Fatal(err)
	}
	return review.Status.Allowed
}
