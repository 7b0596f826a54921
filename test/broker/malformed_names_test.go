package broker_test

import (
	"testing"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

// The names in this file have a slash, for which client-go sends no request and returns an error of its own.

const writeOnlyTheName = "write only the name"

func TestAMalformedHolderBlocksNoOtherLease(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := newWorld(t, nil)
		w.start()
		t.Cleanup(w.giveBack)
		malformed := w.holder("r")
		malformed.Name = "pipelinerun.tekton.dev/r"
		w.lease("a", func(s *v1alpha1.ClusterLeaseSpec) { s.HolderRef = malformed })
		w.lease("b", func(s *v1alpha1.ClusterLeaseSpec) { s.HolderRef = w.holder("other") })
		w.pool(size(1, 1))
		w.bound("b")
		w.reason("a", v1alpha1.ReasonHolderGone, "spec.holderRef.name", writeOnlyTheName)
	})
}

func TestAMalformedNameInATemplateIsReported(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := newWorld(t, nil)
		w.start()
		t.Cleanup(w.giveBack)
		w.pool(func(s *v1alpha1.ClusterPoolSpec) {
			s.Template.TrustedCARef = &v1alpha1.LocalReference{Name: "openshift-config/user-ca-bundle"}
		})
		w.poolCondition(v1alpha1.ConditionReady, v1alpha1.ReasonInvalidTemplate, "template.trustedCARef", writeOnlyTheName)

		w.patchPoolSpec(`{"template": {"trustedCARef": null}, "provisioning": {"pipeline": "pipeline/up"}}`)
		w.poolCondition(v1alpha1.ConditionReady, v1alpha1.ReasonPipelineNotFound, "pipeline/up")
	})
}

func TestAMalformedTaskOfASetupIsReported(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := newWorld(t, nil)
		w.start()
		t.Cleanup(w.giveBack)
		setup := &pipelinev1.Pipeline{ObjectMeta: metav1.ObjectMeta{Name: "install"}}
		setup.Spec.Tasks = []pipelinev1.PipelineTask{{Name: "web", TaskRef: &pipelinev1.TaskRef{Name: "tools/web"}}}
		_, err := w.server.Tekton.TektonV1().Pipelines(w.namespace).Create(t.Context(), setup, metav1.CreateOptions{})
		w.succeeds(err)
		w.pool(func(s *v1alpha1.ClusterPoolSpec) { s.Template.Setup = &v1alpha1.SetupPipeline{Pipeline: setup.Name} })
		w.poolCondition(v1alpha1.ConditionReady, v1alpha1.ReasonInvalidTemplate, `Task "tools/web" is not in namespace`)
	})
}

func TestAnInstanceOfAMalformedPoolIsDeleted(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := newWorld(t, nil)
		w.start()
		i := &v1alpha1.ClusterInstance{ObjectMeta: metav1.ObjectMeta{Name: "stray"}}
		i.Spec.Type, i.Spec.Provisioning = v1alpha1.TypeCustom, &v1alpha1.Provisioning{Pipeline: broker.Pipeline}
		i.Spec.PoolRef, i.Spec.Slot = &v1alpha1.OwnerPool{Name: "clusters/pool", UID: "u"}, new(int32(0))
		i, err := w.instances.Create(t.Context(), i, metav1.CreateOptions{})
		w.succeeds(err)
		w.destroyed(i)
	})
}

func TestMalformedCredentialsBlockNoOtherHost(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningHosts(t, nil)
		inventory := broker.NewInventory(hostA, hostB)
		inventory.Spec.Hosts[0].CredentialsRef = &v1alpha1.LocalReference{Name: "secret/ssh"}
		w.wrote(w.inventories.Create(t.Context(), inventory, metav1.CreateOptions{}))
		w.free(hostB)
		w.hostIs(hostA, v1alpha1.HostUnavailable, v1alpha1.ReasonCredentialsMissing, "credentialsRef", writeOnlyTheName)
	})
}

func TestAMalformedInventoryIsReported(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningHosts(t, nil)
		malformed := v1alpha1.LocalReference{Name: "clusters/lab"}
		w.pool(func(s *v1alpha1.ClusterPoolSpec) {
			*s = broker.HostPool(1, 1)
			s.Template.Host.InventoryRef = malformed
		})
		w.poolCondition(v1alpha1.ConditionReady, v1alpha1.ReasonInventoryNotFound, malformed.Name)

		h := &v1alpha1.Host{ObjectMeta: metav1.ObjectMeta{Name: "stray"}}
		h.Spec.InventoryRef, h.Spec.Address = malformed, hostA
		w.wrote(w.hosts.Create(t.Context(), h, metav1.CreateOptions{}))
		w.hostIs(hostA, v1alpha1.HostUnavailable, v1alpha1.ReasonInventoryNotFound, malformed.Name)
	})
}
