//go:build integration

package broker_test

import (
	"context"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/lessee"
	"opdev.io/guestcluster/pkg/reconciler/access"
	"opdev.io/guestcluster/test/internal/broker"
	"opdev.io/guestcluster/test/internal/server"
)

const controllerUser = "system:serviceaccount:" + guestcluster.SystemNamespace + ":guestcluster-controller"

// shippedRights applies files of config/ and returns how to be the controller with them.
func shippedRights(t testing.TB, files ...string) *rest.Config {
	t.Helper()
	for _, file := range files {
		objects, err := server.ReadFile(filepath.Join(server.Root(), "config", file))
		if err != nil {
			t.Fatal(err)
		}
		for _, object := range objects {
			if err := serverOf(t).Apply(t.Context(), object); err != nil {
				t.Fatal(err)
			}
		}
	}
	config, err := serverOf(t).ConfigFor(controllerUser, "system:serviceaccounts", "system:serviceaccounts:"+guestcluster.SystemNamespace)
	if err != nil {
		t.Fatal(err)
	}
	return config
}

// TestControllerHasOnlyItsRights runs the controllers as the ServiceAccount
// that config/ describes. It runs alone: they see all namespaces.
func TestControllerHasOnlyItsRights(t *testing.T) {
	config := shippedRights(t, "201-controller-rbac.yaml", "202-namespace-roles.yaml", "206-bundle-controller-rbac.yaml")
	w := newWorld(t, nil)
	broker.StartSet(t, config, broker.SetOptions{Guests: w.guests})
	t.Cleanup(w.giveBack)
	w.pool(func(s *v1alpha1.ClusterPoolSpec) { s.MaxSize, s.AllowedNamespaces = 1, &v1alpha1.NamespaceSelector{} })
	w.poolCondition(v1alpha1.ConditionProvisioningAllowed, v1alpha1.ReasonAccessMissing, access.Command(w.namespace, access.InstancesRole))
	bindRole(t, w.namespace, access.InstancesRole)
	w.available(1)

	ci := *w
	ci.namespace = w.server.Namespace(t, nil)
	ci.leases = w.server.Guest.GuestclusterV1alpha1().ClusterLeases(ci.namespace)
	t.Cleanup(func() {
		_ = ci.leases.DeleteCollection(context.Background(), metav1.DeleteOptions{}, metav1.ListOptions{})
	})
	ci.lease("job", func(s *v1alpha1.ClusterLeaseSpec) { s.PoolRef.Namespace = w.namespace })
	lease := ci.reason("job", v1alpha1.ReasonAccessMissing, access.Command(ci.namespace, access.LeasesRole))
	if lease.Status.InstanceRef != nil {
		t.Errorf("a lease without rights names instance %v", lease.Status.InstanceRef)
	}
	bindRole(t, ci.namespace, access.LeasesRole)
	_, instance := ci.bound("job")
	ci.release("job")
	ci.phase("job", v1alpha1.LeaseReleased)
	ci.noSecret("job")
	w.destroyed(instance)
	ci.throughCustomRuns(w.namespace)
}

// throughCustomRuns acquires, releases and takes back a lease that waits.
func (w *world) throughCustomRuns(poolNamespace string) {
	owner := w.holder("build")
	there := map[string]string{lessee.ParamPoolNamespace: poolNamespace}
	w.acquire("acquire", owner, there, nil)
	w.ran("acquire", corev1.ConditionTrue, v1alpha1.ReasonCustomRunSucceeded)
	// A second lease of the same run would fail with Deadlock, because the pool has one cluster.
	other := w.holder("other")
	w.acquire("waits", other, there, nil)
	w.ran("waits", corev1.ConditionUnknown, v1alpha1.ReasonAtCapacity)
	w.cancelRun("waits")
	w.ran("waits", corev1.ConditionFalse, v1alpha1.ReasonCustomRunCancelled)
	w.leaseGone(leaseOf(other))
	w.customRun("release", releaseKind, owner, nil, nil)
	w.ran("release", corev1.ConditionTrue, v1alpha1.ReasonCustomRunSucceeded)
	w.phase(leaseOf(owner), v1alpha1.LeaseReleased)
}

// bindRole is what the admin's command does.
func bindRole(t testing.TB, namespace, role string) {
	t.Helper()
	binding := &rbacv1.RoleBinding{
		ObjectMeta: metav1.ObjectMeta{Name: role},
		RoleRef:    rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: role},
		Subjects:   []rbacv1.Subject{{Kind: "ServiceAccount", Name: "guestcluster-controller", Namespace: guestcluster.SystemNamespace}},
	}
	if _, err := serverOf(t).Kube.RbacV1().RoleBindings(namespace).Create(t.Context(), binding, metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
}

// forbidQuotas answers as the API server does for a role of an earlier release.
type forbidQuotas struct{ next http.RoundTripper }

func (f forbidQuotas) RoundTrip(r *http.Request) (*http.Response, error) {
	if strings.HasSuffix(r.URL.Path, "/resourcequotas") {
		r = r.Clone(r.Context())
		r.Header.Set("Impersonate-User", "without-roles")
	}
	return f.next.RoundTrip(r)
}

func TestPoolsWorkWithARoleOlderThanBudgets(t *testing.T) {
	t.Parallel()
	w := newWorld(t, nil)
	w.budget(0)
	w.start(func(next http.RoundTripper) http.RoundTripper { return forbidQuotas{next} })
	t.Cleanup(w.giveBack)
	w.corePool(poolName, 0)
	w.lease(job, nil)
	w.bound(job)
}

// It runs alone, because these controllers see all namespaces.
func TestExternalClusterWithShippedPermissions(t *testing.T) {
	config := shippedRights(t, "201-controller-rbac.yaml", "202-namespace-roles.yaml", "206-bundle-controller-rbac.yaml")
	w := newWorld(t, nil)
	bindRole(t, w.namespace, access.InstancesRole)
	broker.StartSet(t, config, broker.SetOptions{Guests: w.guests})
	w.applyManifest(broker.HookPipeline(w.namespace, "install"))
	w.pool(func(s *v1alpha1.ClusterPoolSpec) { withSetup(s); withDeprovision(s) })
	w.lease(job, nil)
	lease, i := w.bound(job)
	if lease.Status.APIEndpoint != broker.ExternalEndpoint || i.Status.Exposure != v1alpha1.ExposureExternal {
		t.Errorf("endpoint %q, exposure %q", lease.Status.APIEndpoint, i.Status.Exposure)
	}
	for _, kind := range childKinds {
		if kind.Resource != "services" && kind.Resource != "routes" {
			continue
		}
		if list, err := w.server.Dynamic.Resource(kind).Namespace(w.namespace).List(t.Context(), metav1.ListOptions{}); err != nil || len(list.Items) > 0 {
			t.Errorf("%s: %v, %v", kind.Resource, list, err)
		}
	}
	w.release(job)
	w.destroyed(i)

	w.available(1)
	w.succeeds(w.server.Kube.CoreV1().Namespaces().Delete(t.Context(), w.namespace, metav1.DeleteOptions{}))
	w.abandon(w.deprovisioning(v1alpha1.ReasonDeprovisionBlocked, "is being deleted"), v1alpha1.ReasonDeprovisionBlocked)
	w.giveBack()
}

// It runs alone, because the controllers watch all namespaces.
func TestHostInTwoNamespacesWithShippedPermissions(t *testing.T) {
	config, lab := shippedRights(t, "201-controller-rbac.yaml", "202-namespace-roles.yaml", "206-bundle-controller-rbac.yaml"), broker.NewLab(t)
	w, other := newHostWorld(t, lab, nil), newHostWorld(t, lab, nil)
	broker.StartSet(t, config, broker.SetOptions{Guests: w.guests})
	t.Cleanup(w.deleteAll)
	t.Cleanup(other.deleteAll)
	bindRole(t, w.namespace, access.InstancesRole)
	w.leased(hostA)

	other.inventory(hostA)
	other.inventoryIs(v1alpha1.ReasonAccessMissing, access.Command(other.namespace, access.InstancesRole))
	bindRole(t, other.namespace, access.InstancesRole)
	twin := other.hostIs(hostA, v1alpha1.HostUnavailable, v1alpha1.ReasonHostOccupied, "another namespace")
	other.annotate(twin, guestcluster.ForceResetAnnotation, twin.Spec.MachineID)
	other.hostIs(hostA, v1alpha1.HostUnavailable, v1alpha1.ReasonHostOccupied)
	w.counted(hostA, 1, 0)

	w.release("job")
	w.free(hostA)
	other.annotate(twin, guestcluster.RecheckAnnotation, "now")
	other.free(hostA)
}
