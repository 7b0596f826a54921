//go:build integration

package cel_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	authorizationv1 "k8s.io/api/authorization/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/dynamic"

	"opdev.io/guestcluster/internal/hostclient"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
	"opdev.io/guestcluster/test/internal/process"
	"opdev.io/guestcluster/test/internal/server"
)

const (
	ours       = "apiVersion: guestcluster.opdev.io/v1alpha1, "
	claimedBy  = "claimRef: {leaseNamespace: ci, leaseName: mine, leaseUID: u}"
	consumer   = "consumerRef: {kind: ClusterInstance, name: i, uid: u, role: Worker}"
	hostClaim  = "claim: {clusterUID: c, hostUID: h, consumerUID: u}"
	plainLease = ours + "kind: ClusterLease, spec: {poolRef: {name: p}}"
	pool       = ours + "kind: ClusterPool, spec: {type: custom, maxSize: 1, provisioning: {pipeline: up}, template: {}}"
	machine    = "apiVersion: infrastructure.cluster.x-k8s.io/v1alpha1, kind: SSHMachine, spec: {}"
	template   = "apiVersion: infrastructure.cluster.x-k8s.io/v1alpha1, kind: SSHMachineTemplate, spec: {template: {spec: {}}}"
)

func instance(spec string) string {
	return ours + "kind: ClusterInstance, spec: {type: custom, provisioning: {pipeline: up}, template: {}, " + spec + "}"
}

func host(spec string) string {
	return ours + "kind: Host, spec: {address: 192.0.2.1, inventoryRef: {name: lab}, " + spec + "}"
}

// claimedHost is what a backup holds.
var claimedHost = host("hostKey: k, machineID: m, "+consumer+", "+hostClaim) +
	", metadata: {finalizers: [guestcluster.opdev.io/host], labels: {guestcluster.opdev.io/consumer-uid: u, guestcluster.opdev.io/inventory: lab}}"

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func eventually(t *testing.T, what string, done wait.ConditionWithContextFunc) {
	t.Helper()
	if err := wait.PollUntilContextTimeout(t.Context(), 100*time.Millisecond, broker.Patience, true, done); err != nil {
		t.Fatalf("wait for %s: %v", what, err)
	}
}

// user binds a ClusterRole to a new user in a namespace, or in the cluster if that is empty.
func user(t *testing.T, role, namespace string) dynamic.Interface {
	t.Helper()
	name := metav1.ObjectMeta{Name: shared.Name("user")}
	ref, subjects := rbacv1.RoleRef{Kind: "ClusterRole", Name: role}, []rbacv1.Subject{{Kind: rbacv1.UserKind, Name: name.Name}}
	var err error
	if namespace == "" {
		_, err = shared.Kube.RbacV1().ClusterRoleBindings().Create(t.Context(), &rbacv1.ClusterRoleBinding{ObjectMeta: name, RoleRef: ref, Subjects: subjects}, metav1.CreateOptions{})
	} else {
		_, err = shared.Kube.RbacV1().RoleBindings(namespace).Create(t.Context(), &rbacv1.RoleBinding{ObjectMeta: name, RoleRef: ref, Subjects: subjects}, metav1.CreateOptions{})
	}
	must(t, err)
	for _, resource := range []string{"hosts", "clusterinstances"} {
		eventually(t, "the role to take effect", func(ctx context.Context) (bool, error) {
			review, err := shared.Kube.AuthorizationV1().SubjectAccessReviews().Create(ctx, &authorizationv1.SubjectAccessReview{Spec: authorizationv1.SubjectAccessReviewSpec{
				User: name.Name, ResourceAttributes: &authorizationv1.ResourceAttributes{Namespace: namespace, Verb: "update", Group: guestcluster.GroupName, Resource: resource},
			}}, metav1.CreateOptions{})
			return err == nil && review.Status.Allowed, err
		})
	}
	config, err := shared.ConfigFor(name.Name)
	must(t, err)
	return dynamic.NewForConfigOrDie(server.Fast(config))
}

// write creates an object, or patches it after the administrator has created it.
type write struct {
	object, patch string
	// refused is what the policy's message names; it is empty if the write is allowed.
	refused string
}

func (w write) send(t *testing.T, client dynamic.Interface, namespace string) error {
	t.Helper()
	object, err := server.Parse("{" + w.object + "}")
	must(t, err)
	object.SetName(shared.Name("object"))
	resource, _ := meta.UnsafeGuessKindToResource(object.GroupVersionKind())
	if w.patch == "" {
		_, err := client.Resource(resource).Namespace(namespace).Create(t.Context(), object, metav1.CreateOptions{})
		return err
	}
	_, err = shared.Dynamic.Resource(resource).Namespace(namespace).Create(t.Context(), object, metav1.CreateOptions{})
	must(t, err)
	patch, err := server.Parse(fmt.Sprintf("{kind: %s, %s}", object.GetKind(), w.patch))
	must(t, err)
	body, err := patch.MarshalJSON()
	must(t, err)
	var subresources []string
	if w.refused == "status" {
		subresources = []string{"status"}
	}
	_, err = client.Resource(resource).Namespace(namespace).Patch(t.Context(), object.GetName(), types.MergePatchType, body, metav1.PatchOptions{}, subresources...)
	return err
}

var writes = map[string]write{
	"claim an instance":           {instance(""), "spec: {" + claimedBy + "}", "spec.claimRef"},
	"create a claimed instance":   {instance(claimedBy), "", "spec.claimRef"},
	"reserve a host":              {host(""), "spec: {" + consumer + "}", "spec.consumerRef"},
	"claim a host":                {host(consumer), "spec: {" + hostClaim + "}", "spec.claim"},
	"detach a host":               {claimedHost, "spec: {consumerRef: null}", "spec.consumerRef"},
	"reset a host":                {host(hostClaim), "spec: {reset: {hostUID: h, generation: 1, mode: Force}}", "spec.reset"},
	"replace a host key":          {claimedHost, "spec: {hostKey: other}", "spec.hostKey"},
	"pin a bastion's key":         {host(""), "spec: {bastionHostKey: other}", "spec.bastionHostKey"},
	"change a machine-id":         {claimedHost, "spec: {machineID: other}", "spec.machineID"},
	"hide a host from a release":  {claimedHost, "metadata: {labels: null}", "the label guestcluster.opdev.io/consumer-uid, the label guestcluster.opdev.io/inventory"},
	"restore a host":              {claimedHost, "", "spec.consumerRef, spec.claim, spec.hostKey, spec.machineID"},
	"reserve an instance":         {plainLease, "status: {instanceRef: {namespace: a, name: i, uid: u}}", "status"},
	"make an instance Ready":      {instance(""), "status: {phase: Ready}", "status"},
	"write a pool's status":       {pool, "status: {holdGrants: null}", "status"},
	"end a quarantine":            {host(""), "status: {phase: Available}", "status"},
	"write a machine's status":    {machine, "status: {failureDomain: a}", "status"},
	"write a template's capacity": {template, "status: {capacity: {cpu: '64'}}", "status"},
	"create an instance":          {instance(""), "", ""},
	"annotate a claimed instance": {instance(claimedBy), "metadata: {annotations: {guestcluster.opdev.io/skip-deprovision: u}}", ""},
	"annotate a claimed host":     {claimedHost, "metadata: {annotations: {guestcluster.opdev.io/force-reset: m}}", ""},
	"remove a host's finalizer":   {claimedHost, "metadata: {finalizers: null}", ""},
	"release a lease":             {plainLease, "spec: {release: true}", ""},
	"pause a machine":             {machine, "metadata: {annotations: {cluster.x-k8s.io/paused: ''}}", ""},
}

// enforced returns a namespace once the API server has loaded the policy.
func enforced(t *testing.T) string {
	t.Helper()
	namespace := shared.Namespace(t, map[string]string{guestcluster.EnabledLabel: "true"})
	probe := shared.Namespace(t, nil)
	editor := user(t, writer, probe)
	eventually(t, "the policy to refuse an editor's claimRef", func(context.Context) (bool, error) {
		return apierrors.IsForbidden(writes["claim an instance"].send(t, editor, probe)), nil
	})
	return namespace
}

func TestOnlyTheControllerChangesClaims(t *testing.T) {
	namespace := enforced(t)
	for name, role := range map[string]struct {
		client dynamic.Interface
		// status is set if RBAC lets the role write status subresources.
		status, restores bool
	}{
		"writer":                       {client: user(t, writer, namespace)},
		"writer of all namespaces":     {client: user(t, writer, "")},
		"cluster-admin of a namespace": {client: user(t, "cluster-admin", namespace), status: true},
		"cluster-admin":                {client: user(t, "cluster-admin", ""), status: true, restores: true},
	} {
		t.Run(name, func(t *testing.T) {
			for name, w := range writes {
				want := "controller may change " + w.refused
				if w.refused == "status" && !role.status {
					want = "cannot patch resource"
				}
				switch err := w.send(t, role.client, namespace); {
				case w.refused == "" || role.restores:
					if err != nil {
						t.Errorf("%s: %v", name, err)
					}
				case !apierrors.IsForbidden(err) || !strings.Contains(err.Error(), want):
					t.Errorf("%s: got %v, want Forbidden with %q", name, err, want)
				}
			}
		})
	}
}

func TestPolicyHasNoTypeErrors(t *testing.T) {
	for _, name := range []string{
		"guestcluster-claims", "guestcluster-deletion", "guestcluster-open-pools",
		"guestcluster-namespace-hosts", "guestcluster-namespace-instances", "guestcluster-namespace-pools",
	} {
		eventually(t, "the type check", func(ctx context.Context) (bool, error) {
			policy, err := shared.Kube.AdmissionregistrationV1().ValidatingAdmissionPolicies().Get(ctx, name, metav1.GetOptions{})
			if err != nil || policy.Status.TypeChecking == nil {
				return false, err
			}
			for _, warning := range policy.Status.TypeChecking.ExpressionWarnings {
				t.Errorf("%s: %s: %s", name, warning.FieldRef, warning.Warning)
			}
			return true, nil
		})
	}
}

func TestGarbageCollectorDeletesAClaimedHost(t *testing.T) {
	namespace := enforced(t)
	hosts := shared.Dynamic.Resource(v1alpha1.SchemeGroupVersion.WithResource("hosts")).Namespace(namespace)
	object, err := server.Parse("{" + host(consumer+", "+hostClaim) + ", metadata: {name: h}}")
	must(t, err)
	object, err = hosts.Create(t.Context(), object, metav1.CreateOptions{})
	must(t, err)
	// The collector removes the finalizer of a foreground deletion with an update.
	must(t, hosts.Delete(t.Context(), "h", metav1.DeleteOptions{PropagationPolicy: new(metav1.DeletePropagationForeground)}))
	broker.Gone[*unstructured.Unstructured](t, withoutSubresources{hosts}, object)
}

type withoutSubresources struct{ dynamic.ResourceInterface }

func (c withoutSubresources) Get(ctx context.Context, name string, options metav1.GetOptions) (*unstructured.Unstructured, error) {
	return c.ResourceInterface.Get(ctx, name, options)
}

func TestControllerLeasesAndResetsAHost(t *testing.T) {
	namespace, ctx := enforced(t), t.Context()
	must(t, process.Allow(ctx, shared, namespace))
	config, err := process.ConfigOf(shared)
	must(t, err)
	guests := broker.NewGuests(t)
	broker.StartProvisioner(t, shared, guests, namespace, nil).UseLab(broker.NewLab(t))
	broker.StartSet(t, config, broker.SetOptions{Namespace: namespace, Guests: guests})

	api, hosts := shared.Guest.GuestclusterV1alpha1(), hostclient.NewAPI(shared.Guest)
	wrote := func(_ metav1.Object, err error) { t.Helper(); must(t, err) }
	wrote(shared.Kube.CoreV1().Secrets(namespace).Create(ctx, broker.NewCredentials(broker.CredentialsName), metav1.CreateOptions{}))
	wrote(hosts.Inventories(namespace).Create(ctx, broker.NewInventory("192.0.2.1"), metav1.CreateOptions{}))
	wrote(api.ClusterPools(namespace).Create(ctx, &v1alpha1.ClusterPool{ObjectMeta: metav1.ObjectMeta{Name: "p"}, Spec: broker.HostPool(1, 1)}, metav1.CreateOptions{}))
	// The second lease binds only after the host's reset.
	leases := api.ClusterLeases(namespace)
	for _, name := range []string{"first", "second"} {
		wrote(leases.Create(ctx, &v1alpha1.ClusterLease{ObjectMeta: metav1.ObjectMeta{Name: name},
			Spec: v1alpha1.ClusterLeaseSpec{PoolRef: v1alpha1.PoolReference{Name: "p"}}}, metav1.CreateOptions{}))
		broker.Await(t, leases, name, func(l *v1alpha1.ClusterLease, _ bool) string {
			if l.Status.Phase != v1alpha1.LeaseBound {
				return "it is not Bound: " + l.Status.BoundMessage()
			}
			return ""
		})
		must(t, leases.Delete(ctx, name, metav1.DeleteOptions{}))
	}
}
