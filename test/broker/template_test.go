package broker_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/test/internal/broker"
)

func TestInvalidTemplateHarmsNoSpare(t *testing.T) {
	t.Parallel()
	w := runningCRC(t, nil)
	w.pool(func(s *v1alpha1.ClusterPoolSpec) {
		crcPool(1)(s)
		s.MaxSize, s.UpdateStrategy = 2, v1alpha1.UpdateRecreate
	})
	spare := w.ready("pool-0")
	setMemory := func(value string) {
		if _, err := w.pools.Patch(t.Context(), poolName, types.MergePatchType, []byte(`{"spec":{"template":{"memory":`+value+`}}}`), metav1.PatchOptions{}); err != nil {
			t.Fatal(err)
		}
	}
	setMemory("16384")
	w.poolCondition(v1alpha1.ConditionReady, v1alpha1.ReasonInvalidTemplate, "write 16384Mi")
	w.lease("first", nil)
	if lease := w.phase("first", v1alpha1.LeaseBound); lease.Status.InstanceRef.UID != spare.UID {
		t.Error("the spare was replaced")
	}
	w.lease("second", nil)
	w.reason("second", v1alpha1.ReasonPoolNotProvisioning, "write 16384Mi", "has 1 of 2 instances")
	setMemory(`"16384Mi"`)
	w.phase("second", v1alpha1.LeaseBound)
}

func TestInvalidEgressHarmsNoSpare(t *testing.T) {
	t.Parallel()
	w := runningCRC(t, nil)
	w.pool(func(s *v1alpha1.ClusterPoolSpec) {
		crcPool(1)(s)
		s.UpdateStrategy = v1alpha1.UpdateRecreate
	})
	spare := w.ready("pool-0")
	patch := []byte(`{"spec":{"template":{"trustedCARef":{"name":"mistyped"}}}}`)
	if _, err := w.pools.Patch(t.Context(), poolName, types.MergePatchType, patch, metav1.PatchOptions{}); err != nil {
		t.Fatal(err)
	}
	w.poolCondition(v1alpha1.ConditionReady, v1alpha1.ReasonInvalidTemplate, "mistyped does not exist")
	if live, err := w.instances.Get(t.Context(), spare.Name, metav1.GetOptions{}); err != nil || live.DeletionTimestamp != nil {
		t.Fatalf("the spare was deleted (%v)", err)
	}
	w.lease("job", nil)
	w.phase("job", v1alpha1.LeaseBound)
}

func TestInvalidTemplateStartsNoRun(t *testing.T) {
	t.Parallel()
	w, template := runningCRC(t, nil), byHand()
	template.RootVolumeSize = new(resource.MustParse("80"))
	w.instance(template)
	i := w.instanceCondition(alone, v1alpha1.ConditionReady, v1alpha1.ReasonInvalidTemplate, "write 80Gi")
	if left := w.children(t.Context(), i.UID); left != "" || !i.IsFailed() {
		t.Errorf("phase %s; %s", i.Status.Phase, left)
	}
}

func TestInvalidGoldenVolumeSizeCanBeCorrected(t *testing.T) {
	t.Parallel()
	b := newBundleWorld(t, nil)
	b.start(nil)
	b.create(func(s *v1alpha1.CRCBundleSpec) { s.GoldenVolumeSize = new(resource.MustParse("40")) })
	b.phase(v1alpha1.BundlePending, v1alpha1.ReasonInvalidTemplate, "write 40Gi")
	if _, err := b.bundles.Patch(t.Context(), b.name, types.MergePatchType, []byte(`{"spec":{"goldenVolumeSize":"40Gi"}}`), metav1.PatchOptions{}); err != nil {
		t.Fatal(err)
	}
	b.ready()
}

func (w *world) wantIdentityKey(i *v1alpha1.ClusterInstance, key, want string) {
	w.t.Helper()
	secret, err := shared.Kube.CoreV1().Secrets(w.namespace).Get(w.t.Context(), i.IdentitySecretName(), metav1.GetOptions{})
	if err != nil || string(secret.Data[key]) != want {
		w.t.Errorf("the identity's %s is %q, want %q (%v)", key, secret.Data[key], want, err)
	}
}

func TestSavedSecretsOfCRC(t *testing.T) {
	t.Parallel()
	w, key := runningCRC(t, nil), bootKey(t)
	w.replaceSecret(guestcluster.DefaultPullSecret, "pull-secret.txt", "\ufeff"+`{"auths": {"quay.io": {"username": "user", "password": "hunter2"}}}`)
	w.replaceSecret(bootKeySecret, corev1.SSHAuthPrivateKey, "\ufeff"+strings.ReplaceAll(key, "\n", "\r\n"))
	w.pool(crcPool(1))
	i := w.ready("pool-0")
	w.wantIdentityKey(i, guestcluster.PullSecretKey, strings.ReplaceAll(goodPullSecret, " ", ""))
	w.wantIdentityKey(i, guestcluster.BootSSHPrivateKeyKey, key)
	if w.available(1).Status.InputsHash == "" {
		t.Error("the pool would not notice a change of these Secrets")
	}
}

func TestSavedSecretsOfHCP(t *testing.T) {
	t.Parallel()
	const key = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJtT5hiNnC1W6gGbc8G1bOyOZ8jgvB1q7Cbd4tTfA2oH ci"
	w := runningHCP(t, nil)
	w.secret("nodes", guestcluster.NodeSSHKeyKey, key+"\r\n")
	w.pool(hcpPool(1, func(t *v1alpha1.ClusterTemplate) { t.HCPWorkerSSHKeyRef = &v1alpha1.LocalReference{Name: "nodes"} }))
	w.wantIdentityKey(w.ready("pool-0"), guestcluster.NodeSSHKeyKey, key+"\n")
	pool := w.available(1)
	stored := plan.PoolInputs{Hosted: true, PullSecret: []byte(goodPullSecret), NodeSSHKey: []byte(key + "\r\n")}
	if want, _ := plan.InputsHash(pool, stored); pool.Status.InputsHash != want {
		t.Error("inputsHash is not that of the stored bytes: an upgrade would replace the spares")
	}
}

// metadataPolicy covers every kind that one user creates, in any namespace.
const metadataPolicy = `
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: %[1]s}
spec:
  matchConstraints:
    resourceRules: [{apiGroups: ["*"], apiVersions: ["*"], operations: [CREATE], resources: ["*"]}]
  matchConditions:
  - {name: user, expression: "request.userInfo.username == '%[1]s' && request.resource.resource != 'events'"}
  validations:
  - expression: "object.metadata.labels.team == 'ci' && object.metadata.annotations.owner == 'ci@example.com'"
  - expression: >-
      request.kind.kind != 'PipelineRun' || (object.spec.taskRunTemplate.podTemplate.nodeSelector.role == 'infra' &&
      object.spec.taskRunTemplate.podTemplate.tolerations[0].key == 'infra')
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: %[1]s}
spec: {policyName: %[1]s, validationActions: [Deny]}`

var compliant = v1alpha1.ChildTemplate{
	Labels: map[string]v1alpha1.LabelValue{"team": "ci"}, Annotations: map[string]v1alpha1.AnnotationValue{"owner": "ci@example.com"},
	StepPlacement: &v1alpha1.Placement{NodeSelector: map[string]v1alpha1.LabelValue{"role": "infra"}, Tolerations: []v1alpha1.Toleration{{Key: "infra"}}},
}

// startUnderPolicy starts the controllers and creates a pool that complies.
func (w *world) startUnderPolicy(spec func(*v1alpha1.ClusterPoolSpec)) {
	applyManifests(w.t, fmt.Sprintf(metadataPolicy, w.namespace))
	var err error
	if w.config, err = shared.ConfigFor(w.namespace, "system:masters"); err != nil {
		w.t.Fatal(err)
	}
	w.awaitDryRunError("ValidatingAdmissionPolicy")
	w.start(nil)
	w.t.Cleanup(w.giveBack)
	w.pool(func(s *v1alpha1.ClusterPoolSpec) {
		spec(s)
		s.Template.Labels, s.Template.Annotations, s.Template.StepPlacement = compliant.Labels, compliant.Annotations, compliant.StepPlacement
	})
}

func TestLabelPolicyCRC(t *testing.T) {
	t.Parallel()
	w, g := newCRCWorld(t, nil), newBundle(t)
	g.ready()
	w.startUnderPolicy(func(s *v1alpha1.ClusterPoolSpec) { crcPool(0)(s); s.Template = g.template() })
	w.lease("job", nil)
	w.phase("job", v1alpha1.LeaseBound)
}

func TestLabelPolicyBundle(t *testing.T) {
	t.Parallel()
	b, w := newBundleWorld(t, nil), newWorld(t, nil)
	w.startUnderPolicy(b.pool)
	underPolicy, err := rest.TransportFor(w.config)
	if err != nil {
		t.Fatal(err)
	}
	b.start(func(http.RoundTripper) http.RoundTripper { return underPolicy })
	t.Cleanup(w.giveBack) // first, or the pool creates the bundle again
	b.ready()
	if got := b.runs()[0].Annotations[guestcluster.TemplateAnnotation]; !strings.Contains(got, `"team":"ci"`) {
		t.Errorf("the steps get the template %q", got)
	}
}

func TestLabelPolicyHCP(t *testing.T) {
	t.Parallel()
	w := newHCPWorld(t, nil)
	w.startUnderPolicy(hcpPool(0, nil))
	w.lease("job", nil)
	w.phase("job", v1alpha1.LeaseBound)
}

func TestLabelPolicyHost(t *testing.T) {
	t.Parallel()
	w, inventory := newHostWorld(t, broker.NewLab(t), nil), broker.NewInventory(hostA)
	w.startUnderPolicy(func(s *v1alpha1.ClusterPoolSpec) { *s = broker.HostPool(1, 1) })
	t.Cleanup(w.deleteAll) // needs a reset run
	inventory.Spec.Template = &compliant
	w.wrote(w.inventories.Create(t.Context(), inventory, metav1.CreateOptions{}))
	w.lease("job", nil)
	w.bound("job")
}

func TestLabelPolicyCustomRun(t *testing.T) {
	t.Parallel()
	w := newWorld(t, nil)
	w.startUnderPolicy(size(1, 0))
	owner := w.holder("build")
	w.acquire("acquire", owner, map[string]string{"labels": "team=ci,job=7", "annotations": "owner=ci@example.com"}, nil)
	lease, _ := w.bound(leaseOf(owner))
	secret, err := shared.Kube.CoreV1().Secrets(w.namespace).Get(t.Context(), lease.AccessSecretName(), metav1.GetOptions{})
	if err != nil || secret.Labels["job"] != "7" || secret.Annotations[guestcluster.CustomRunAnnotation] != "" {
		t.Errorf("the access Secret has labels %v and annotations %v (%v)", secret.Labels, secret.Annotations, err)
	}
}
