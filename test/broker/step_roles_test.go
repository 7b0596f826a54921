//go:build integration

package broker_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	clocktesting "k8s.io/utils/clock/testing"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/client/clientset/versioned"
	"opdev.io/guestcluster/pkg/reconciler/access"
	"opdev.io/guestcluster/test/internal/broker"
)

const hcpStepRole, hcpBinder = "guestcluster-provision-hcp", "guestcluster-bind-provision-hcp"

// roleWorld has a controller with the shipped permissions, and writes pools and instances as the namespace's admin.
// The controller is also in a group named after the namespace, so that a ClusterRoleBinding affects one test.
type roleWorld struct {
	*world
	time *clocktesting.FakeClock
}

func newRoleWorld(t *testing.T, acts script) roleWorld {
	t.Helper()
	shippedRights(t, "201-controller-rbac.yaml", "202-namespace-roles.yaml", "204-aggregated-roles.yaml",
		"206-bundle-controller-rbac.yaml", "207-provision-crc-rbac.yaml", "208-provision-hcp-rbac.yaml")
	w := roleWorld{newWorld(t, acts), clocktesting.NewFakeClock(time.Now())}
	bindRole(t, w.namespace, access.InstancesRole)
	w.grant("RoleBinding", "admin", "User", "owner")
	owner, err := w.server.ConfigFor("owner")
	w.succeeds(err)
	api := versioned.NewForConfigOrDie(owner).GuestclusterV1alpha1()
	w.instances, w.pools = api.ClusterInstances(w.namespace), api.ClusterPools(w.namespace)
	w.eventually("the role admin", func(ctx context.Context) string {
		if err := w.pools.DeleteCollection(ctx, metav1.DeleteOptions{}, metav1.ListOptions{}); err != nil {
			return err.Error()
		}
		return ""
	})
	w.config, err = w.server.ConfigFor(controllerUser, w.namespace)
	w.succeeds(err)
	w.clock = w.time
	w.set = w.start()
	t.Cleanup(w.giveBack)
	return w
}

func (w roleWorld) grant(kind, role, subjectKind, subject string) {
	w.t.Helper()
	metadata := "name: " + role + ", namespace: " + w.namespace
	if kind == "ClusterRoleBinding" {
		metadata = "name: " + role + "-" + w.namespace
	}
	w.applyManifest(fmt.Sprintf(`{apiVersion: rbac.authorization.k8s.io/v1, kind: %s, metadata: {%s},
 roleRef: {kind: ClusterRole, name: %s}, subjects: [{kind: %s, name: %s}]}`, kind, metadata, role, subjectKind, subject))
}

// allow does what the controller's message tells an administrator.
func (w roleWorld) allow(binder string) {
	w.t.Helper()
	w.grant("RoleBinding", binder, "Group", w.namespace)
}

func (w roleWorld) withdraw(binder string) {
	w.t.Helper()
	w.succeeds(w.server.Kube.RbacV1().RoleBindings(w.namespace).Delete(w.t.Context(), binder, metav1.DeleteOptions{}))
}

// rolePipeline installs a copy of a Pipeline that names a new ClusterRole with one rule. All three have the returned name.
func (w roleWorld) rolePipeline(original, rule string) (name string) {
	w.t.Helper()
	name = w.server.Name("steps")
	const role = "{apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole, metadata: {name: %s}, rules: [%s]}"
	w.applyManifest(fmt.Sprintf(role, name, rule))
	w.applyManifest(fmt.Sprintf(role, "guestcluster-bind-"+name, "{apiGroups: [rbac.authorization.k8s.io], resources: [clusterroles], verbs: [bind], resourceNames: ["+name+"]}"))
	pipelines := w.server.Tekton.TektonV1().Pipelines(guestcluster.SystemNamespace)
	pipeline, err := pipelines.Get(w.t.Context(), original, metav1.GetOptions{})
	w.succeeds(err)
	pipeline.ObjectMeta = metav1.ObjectMeta{Name: name, Annotations: map[string]string{guestcluster.StepRoleAnnotation: name}}
	_, err = pipelines.Create(w.t.Context(), pipeline, metav1.CreateOptions{})
	w.succeeds(err)
	return name
}

const (
	createsPods = `{apiGroups: [""], resources: [pods], verbs: [create]}`
	// The API server lets the controller bind this without the verb bind, because it has the permission itself.
	readsSecrets = `{apiGroups: [""], resources: [secrets], verbs: [get]}`
)

// lends waits until the instances' ServiceAccounts have exactly these ClusterRoles.
func (w roleWorld) lends(want ...string) {
	w.t.Helper()
	w.eventually("the step roles", func(ctx context.Context) string {
		list, err := w.server.Kube.RbacV1().RoleBindings(w.namespace).List(ctx, metav1.ListOptions{LabelSelector: guestcluster.InstanceUIDLabel})
		if err != nil {
			return err.Error()
		}
		var got []string
		for _, binding := range list.Items {
			if binding.RoleRef.Kind == "ClusterRole" && binding.Subjects[0].Kind == rbacv1.ServiceAccountKind {
				got = append(got, binding.RoleRef.Name)
			}
		}
		return cmp.Diff(want, got)
	})
}

// until advances the controller's clock past its caches and periodic checks until an instance has a reason.
func (w roleWorld) until(name, kind string, reason v1alpha1.Reason, texts ...string) {
	w.t.Helper()
	w.eventually(string(reason), func(ctx context.Context) string {
		i, err := w.instances.Get(ctx, name, metav1.GetOptions{})
		if err != nil {
			return err.Error()
		}
		lacks := conditionLacks(i.Status.Conditions, kind, reason, texts)
		if lacks != "" {
			w.time.Step(time.Minute)
			w.requeue(name)
		}
		return lacks
	})
}

func (w roleWorld) create(spec v1alpha1.ClusterInstanceSpec) {
	w.t.Helper()
	spec.Provisioning.Timeout = duration(8760 * time.Hour)
	_, err := w.instances.Create(w.t.Context(), &v1alpha1.ClusterInstance{ObjectMeta: metav1.ObjectMeta{Name: alone}, Spec: spec}, metav1.CreateOptions{})
	w.succeeds(err)
	w.t.Cleanup(func() { _ = w.instances.Delete(context.Background(), alone, metav1.DeleteOptions{}) })
}

func customInstance(pipeline, deprovision string) v1alpha1.ClusterInstanceSpec {
	spec := v1alpha1.ClusterInstanceSpec{Type: v1alpha1.TypeCustom, Provisioning: &v1alpha1.Provisioning{Pipeline: pipeline, DeprovisionPipeline: deprovision}}
	if pipeline == "provision-hcp" {
		spec.Template.Params = map[string]v1alpha1.ParamValue{}
		for param := range strings.FieldsSeq("hosted-cluster serving-secret ssh-key release-image availability-policy replicas root-volume-size storage-class memory cores node-selector arch") {
			spec.Template.Params[param] = "1"
		}
	}
	return spec
}

func TestStepRolesNeedAnAdministrator(t *testing.T) {
	t.Parallel()
	// Each case returns an instance, and what its refusal must say.
	for name, prepare := range map[string]func(roleWorld) (v1alpha1.ClusterInstanceSpec, string){
		"a built-in Pipeline under type custom": func(roleWorld) (v1alpha1.ClusterInstanceSpec, string) {
			return customInstance("provision-hcp", ""), "only for type hcp"
		},
		"the same with the ClusterRoleBinding of a release": func(w roleWorld) (v1alpha1.ClusterInstanceSpec, string) {
			w.grant("ClusterRoleBinding", hcpBinder, "Group", w.namespace)
			return customInstance("provision-hcp", ""), "only for type hcp"
		},
		"a built-in Pipeline for deprovisioning": func(w roleWorld) (v1alpha1.ClusterInstanceSpec, string) {
			w.grant("ClusterRoleBinding", hcpBinder, "Group", w.namespace)
			return customInstance(broker.Pipeline, "provision-hcp"), "only for type hcp"
		},
		"type crc with a Pipeline that names no role": func(w roleWorld) (v1alpha1.ClusterInstanceSpec, string) {
			w.allow(hcpBinder)
			return v1alpha1.ClusterInstanceSpec{Type: v1alpha1.TypeCRC, Provisioning: &v1alpha1.Provisioning{Pipeline: broker.Pipeline}, Template: v1alpha1.ClusterTemplate{CRCVersion: "4.22.7"}},
				"kubectl create rolebinding guestcluster-bind-provision-crc -n " + w.namespace
		},
		"a role whose permissions the controller has": func(w roleWorld) (v1alpha1.ClusterInstanceSpec, string) {
			name := w.rolePipeline(broker.Pipeline, readsSecrets)
			return customInstance(name, ""), "kubectl create rolebinding guestcluster-bind-" + name + " -n " + w.namespace
		},
		"the role of a deprovision Pipeline": func(w roleWorld) (v1alpha1.ClusterInstanceSpec, string) {
			name := w.rolePipeline(broker.DeprovisionPipeline, readsSecrets)
			return customInstance(broker.Pipeline, name), "ClusterRole " + name
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newRoleWorld(t, always(broker.Act{Hang: true}))
			spec, cause := prepare(w)
			w.create(spec)
			w.instanceCondition(alone, v1alpha1.ConditionProvisioningAllowed, v1alpha1.ReasonAccessMissing, cause)
			w.lends()
			w.onlyRuns()
		})
	}
}

func TestStepRolesEndWithTheirGrant(t *testing.T) {
	t.Parallel()
	w := newRoleWorld(t, always(broker.Act{Hang: true}))
	name := w.rolePipeline(broker.Pipeline, createsPods)
	w.create(customInstance(name, ""))
	w.instanceCondition(alone, v1alpha1.ConditionProvisioningAllowed, v1alpha1.ReasonAccessMissing, name)
	w.allow("guestcluster-bind-" + name)
	w.until(alone, v1alpha1.ConditionReady, v1alpha1.ReasonRunRunning)
	w.lends(name)
	w.withdraw("guestcluster-bind-" + name)
	w.until(alone, v1alpha1.ConditionReady, v1alpha1.ReasonAccessMissing, "ClusterRole "+name)
	w.lends()
}

func TestStepRolesStayForDeprovisioning(t *testing.T) {
	t.Parallel()
	w := newRoleWorld(t, byAttempt(map[string]broker.Act{"deprovision-0": {Hang: true}}))
	name := w.rolePipeline(broker.Pipeline, createsPods)
	w.allow("guestcluster-bind-" + name)
	spec := customInstance(name, broker.DeprovisionPipeline)
	spec.Template.Exposure = &v1alpha1.Exposure{Type: v1alpha1.ExposureExternal}
	w.create(spec)
	i := broker.Await(t, w.instances, alone, func(i *v1alpha1.ClusterInstance, _ bool) string {
		if !i.IsReady() {
			return readyText(i)
		}
		return ""
	})
	w.withdraw("guestcluster-bind-" + name)
	w.succeeds(w.server.Tekton.TektonV1().Pipelines(guestcluster.SystemNamespace).Delete(t.Context(), name, metav1.DeleteOptions{}))
	w.time.Step(time.Minute)
	w.succeeds(w.instances.Delete(t.Context(), alone, metav1.DeleteOptions{}))
	w.onlyRuns(i.DeprovisionRunName(0))
	w.lends(name)
	w.endHolder(i.DeprovisionRunName(0), "True", "Succeeded")
	w.destroyed(i)
}

// A pool can name a deprovision Pipeline after its instances were provisioned.
func TestStepRolesOfALateDeprovisionPipeline(t *testing.T) {
	t.Parallel()
	w := newRoleWorld(t, nil)
	name := w.rolePipeline(broker.DeprovisionPipeline, readsSecrets)
	w.pool(one)
	w.available(1)
	i := w.slot(0)
	w.deprovisionWith(name)
	w.poolCondition(v1alpha1.ConditionProvisioningAllowed, v1alpha1.ReasonAccessMissing, "ClusterRole "+name)
	w.succeeds(w.instances.Delete(t.Context(), i.Name, metav1.DeleteOptions{}))
	w.deprovisioning(v1alpha1.ReasonDeprovisionBlocked, "ClusterRole "+name)
	w.lends()
	w.allow("guestcluster-bind-" + name)
	w.eventually("deprovisioning", func(ctx context.Context) string {
		w.time.Step(5 * time.Second)
		return w.children(ctx, i.UID)
	})
}

func TestStepRolesStayWhenThePoolNamesAnotherPipeline(t *testing.T) {
	t.Parallel()
	w := newRoleWorld(t, nil)
	first, second := w.rolePipeline(broker.DeprovisionPipeline, createsPods), w.rolePipeline(broker.DeprovisionPipeline, createsPods)
	w.allow("guestcluster-bind-" + first)
	w.allow("guestcluster-bind-" + second)
	w.pool(func(s *v1alpha1.ClusterPoolSpec) { one(s); s.Provisioning.DeprovisionPipeline = first })
	w.available(1)
	i := w.slot(0)
	w.deprovisionWith(second)
	w.withdraw("guestcluster-bind-" + first)
	w.repaired(i)
	w.lends(first)
	w.deprovisionWith(first)
	w.succeeds(w.instances.Delete(t.Context(), i.Name, metav1.DeleteOptions{}))
	w.destroyed(i)
}

func (w roleWorld) deprovisionWith(pipeline string) {
	w.t.Helper()
	patch := fmt.Appendf(nil, `{"spec":{"provisioning":{"deprovisionPipeline":%q}}}`, pipeline)
	_, err := w.pools.Patch(w.t.Context(), poolName, types.MergePatchType, patch, metav1.PatchOptions{})
	w.succeeds(err)
}

// repaired lets the periodic repair run twice. Each run recreates a deleted Service.
func (w roleWorld) repaired(i *v1alpha1.ClusterInstance) {
	w.t.Helper()
	services := w.server.Kube.CoreV1().Services(w.namespace)
	for range 2 {
		w.succeeds(services.Delete(w.t.Context(), i.DerivedName(), metav1.DeleteOptions{}))
		w.eventually("the repair", func(ctx context.Context) string {
			if _, err := services.Get(ctx, i.DerivedName(), metav1.GetOptions{}); err != nil {
				w.time.Step(time.Minute)
				w.requeue(i.Name)
				return err.Error()
			}
			return ""
		})
	}
}

func TestStepRolesAreNotForSetup(t *testing.T) {
	t.Parallel()
	w := newRoleWorld(t, byAttempt(map[string]broker.Act{"setup-0": {Hang: true}}))
	w.allow(hcpBinder)
	w.applyManifest(strings.Replace(broker.HookPipeline(w.namespace, "install"), "metadata: {", "metadata: {annotations: {"+guestcluster.StepRoleAnnotation+": "+hcpStepRole+"}, ", 1))
	w.pool(withSetup)
	i := w.slot(0)
	w.onlyRuns(i.RunName(0), i.SetupRunName(0))
	w.lends()
}

// requeue reconciles the pool and some instances, which need not exist. A polling loop must use it
// instead of wake, whose patches conflict with the status write of every reconcile that outlasts a poll.
func (w *world) requeue(instances ...string) {
	w.set.Enqueue(w.namespace, poolName)
	for _, name := range instances {
		w.set.Enqueue(w.namespace, name)
	}
}
