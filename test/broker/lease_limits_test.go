//go:build integration

package broker_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"knative.dev/pkg/injection"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/client/clientset/versioned"
	"opdev.io/guestcluster/pkg/reconciler/access"
	"opdev.io/guestcluster/pkg/reconciler/binding"
	"opdev.io/guestcluster/pkg/reconciler/instance"
	"opdev.io/guestcluster/pkg/reconciler/lease"
	"opdev.io/guestcluster/pkg/reconciler/pool"
	"opdev.io/guestcluster/test/internal/broker"
)

// asLessee returns the world of a user with edit in a namespace.
func (w *world) asLessee(namespace string) *world {
	lessee := *w
	lessee.namespace = namespace
	lessee.leases = versioned.NewForConfigOrDie(w.server.Tenant(w.t, namespace, "edit")).GuestclusterV1alpha1().ClusterLeases(namespace)
	return &lessee
}

func (w *world) mergeIntoLease(name, patch string) *v1alpha1.ClusterLease {
	w.t.Helper()
	patched, err := w.leases.Patch(w.t.Context(), name, types.MergePatchType, []byte(patch), metav1.PatchOptions{})
	if err != nil {
		w.t.Fatal(err)
	}
	return patched
}

// answered patches a lease and waits until its status reflects that.
func (w *world) answered(name, patch string) *v1alpha1.ClusterLease {
	w.t.Helper()
	generation := w.mergeIntoLease(name, patch).Generation
	return broker.Await(w.t, w.leases, name, func(l *v1alpha1.ClusterLease, _ bool) string {
		if l.Status.ObservedGeneration < generation {
			return "the change was not observed"
		}
		return ""
	})
}

// It runs alone, because the controllers see all namespaces.
func TestRemovedNamespaceGetsNoMoreTime(t *testing.T) {
	w := newWorld(t, nil)
	broker.StartSet(t, shippedRights(t, "201-controller-rbac.yaml", "202-namespace-roles.yaml"), broker.SetOptions{Guests: w.guests,
		Controllers: []injection.ControllerConstructor{pool.NewController, instance.NewController, lease.NewController, binding.NewController}})
	t.Cleanup(w.giveBack)
	ci := w.asLessee(w.server.Namespace(t, map[string]string{"team": "ci"}))
	t.Cleanup(func() {
		_ = ci.leases.DeleteCollection(context.Background(), metav1.DeleteOptions{}, metav1.ListOptions{})
	})
	bindRole(t, w.namespace, access.InstancesRole)
	bindRole(t, ci.namespace, access.LeasesRole)
	owner := versioned.NewForConfigOrDie(w.server.Tenant(t, w.namespace, "admin")).GuestclusterV1alpha1().ClusterPools(w.namespace)
	editPool := func(spec string) {
		t.Helper()
		if _, err := owner.Patch(t.Context(), poolName, types.MergePatchType, []byte(`{"spec":`+spec+`}`), metav1.PatchOptions{}); err != nil {
			t.Fatal(err)
		}
	}
	const allow = `{"allowedNamespaces":{"matchLabels":{"team":"ci"}}}`
	w.pool(size(3, 0))
	editPool(allow)
	editPool(`{"lease":{"maxHeld":2}}`)
	for _, name := range []string{"job", "held", "failing"} {
		ci.lease(name, func(s *v1alpha1.ClusterLeaseSpec) {
			s.PoolRef.Namespace, s.TTL, s.HoldOnFailure = w.namespace, duration(2*time.Hour), duration(time.Hour)
		})
	}
	job := ci.phase("job", v1alpha1.LeaseBound)
	ci.phase("failing", v1alpha1.LeaseBound)
	ci.phase("held", v1alpha1.LeaseBound)
	ci.mergeIntoLease("held", `{"spec":{"holderFailed":true}}`)
	held := ci.reason("held", v1alpha1.ReasonHeldOnFailure)

	editPool(`{"allowedNamespaces":null}`)
	cause := "no longer allows namespace " + ci.namespace
	for _, request := range []struct {
		before *v1alpha1.ClusterLease
		patch  string
	}{{job, `{"spec":{"ttl":"1000h"}}`}, {held, `{"spec":{"holdOnFailure":"3h"}}`}} {
		after := ci.answered(request.before.Name, request.patch).Status
		if !after.ExpiresAt.Equal(request.before.Status.ExpiresAt) || !strings.Contains(after.BoundMessage(), cause) {
			t.Fatalf("%s moved the expiry from %v to %v: %s", request.patch, request.before.Status.ExpiresAt, after.ExpiresAt, after.BoundMessage())
		}
		if lacks := conditionLacks(after.Conditions, v1alpha1.ConditionExtendable, v1alpha1.ReasonNamespaceNotAllowed, []string{cause}); lacks != "" {
			t.Error(lacks)
		}
	}
	ci.mergeIntoLease("failing", `{"spec":{"holderFailed":true}}`)
	ci.reason("failing", v1alpha1.ReasonHoldRefused, cause)
	ci.release("held")
	ci.phase("held", v1alpha1.LeaseReleased)

	lasts := func(ttl time.Duration, refused bool) {
		t.Helper()
		broker.Await(t, ci.leases, "job", func(l *v1alpha1.ClusterLease, _ bool) string {
			if got := l.Status.ExpiresAt.Sub(l.Status.BoundTime.Time); got != ttl || (l.Status.ExtensionRefusal() != "") != refused {
				return fmt.Sprintf("it lasts %s, want %s: %s", got, ttl, l.Status.BoundMessage())
			}
			return ""
		})
	}
	editPool(`{"lease":{"maxTTL":"90m"}}`)
	lasts(90*time.Minute, true)
	editPool(`{"lease":{"maxTTL":"5h"}}`)
	ci.answered("job", `{"spec":{"ttl":"1001h"}}`)
	lasts(90*time.Minute, true)
	editPool(allow)
	lasts(5*time.Hour, false)
	if _, err := w.server.Kube.CoreV1().Namespaces().Patch(t.Context(), ci.namespace, types.MergePatchType, []byte(`{"metadata":{"labels":{"team":null}}}`), metav1.PatchOptions{}); err != nil {
		t.Fatal(err)
	}
	lasts(5*time.Hour, true)
}

func TestLargeLeaseMetadata(t *testing.T) {
	t.Parallel()
	w := running(t, nil)
	ci := w.asLessee(w.namespace)
	w.pool(size(2, 0))
	create := func(m metav1.ObjectMeta) {
		t.Helper()
		request := &v1alpha1.ClusterLease{ObjectMeta: m, Spec: v1alpha1.ClusterLeaseSpec{PoolRef: v1alpha1.PoolReference{Name: poolName}}}
		if _, err := ci.leases.Create(t.Context(), request, metav1.CreateOptions{}); err != nil {
			t.Fatal(err)
		}
	}
	within := metav1.ObjectMeta{Name: "within", Labels: map[string]string{}, Annotations: map[string]string{"example.com/note": strings.Repeat("x", 40_000)}}
	for i := range 200 {
		name := fmt.Sprintf("example.com/%020d", i)
		within.Labels[name], within.Finalizers = "value", append(within.Finalizers, name)
	}
	create(within)
	create(metav1.ObjectMeta{Name: "beyond", Annotations: map[string]string{"note": strings.Repeat("x", 250_000)}, Finalizers: []string{guestcluster.LeaseFinalizer}})

	refused := ci.reason("beyond", v1alpha1.ReasonInvalidRequest, "shorten them to 65536")
	if refused.Status.Phase != v1alpha1.LeaseFailed || refused.Status.InstanceRef != nil || len(refused.Annotations["note"]) != 250_000 {
		t.Errorf("the refused lease has %d bytes of its annotation and status %+v", len(refused.Annotations["note"]), refused.Status)
	}

	bound := ci.phase("within", v1alpha1.LeaseBound)
	secret, err := w.server.Kube.CoreV1().Secrets(w.namespace).Get(t.Context(), bound.AccessSecretName(), metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	for key, value := range within.Labels {
		if secret.Labels[key] != value {
			t.Fatalf("the Secret lacks the label %s", key)
		}
	}
	if !cmp.Equal(secret.Annotations, within.Annotations) || !cmp.Equal(bound.Annotations, within.Annotations) || !cmp.Equal(bound.Labels, within.Labels) {
		t.Error("the metadata of the lease or its Secret differs from the request's")
	}
	if diff := cmp.Diff(append(within.Finalizers, guestcluster.LeaseFinalizer), bound.Finalizers); diff != "" {
		t.Error(diff)
	}
	if !slices.ContainsFunc(bound.ManagedFields, func(e metav1.ManagedFieldsEntry) bool { return e.Subresource == "" && e.FieldsV1.Size() > 10_000 }) {
		t.Error("the lease has lost its creator's managedFields")
	}

	// A lease that is already served is not refused, like one that an earlier release has stored.
	ci.mergeIntoLease("within", `{"metadata":{"annotations":{"more":"`+strings.Repeat("x", 200_000)+`"}}}`)
	if grown := ci.answered("within", `{"spec":{"ttl":"5h"}}`); grown.Status.Phase != v1alpha1.LeaseBound || grown.Status.ExpiresAt == nil {
		t.Errorf("the grown lease has status %+v", grown.Status)
	}
	ci.deleteLease("within")
	broker.Await(t, ci.leases, "within", func(l *v1alpha1.ClusterLease, _ bool) string { return cmp.Diff(within.Finalizers, l.Finalizers) })
	w.noSecret("within")
	ci.mergeIntoLease("within", `{"metadata":{"finalizers":null}}`)
}
