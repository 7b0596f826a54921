//go:build integration

package broker_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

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
	if w.config, err = w.server.ConfigFor(w.namespace, "system:masters"); err != nil {
		w.t.Fatal(err)
	}
	w.awaitDryRunError("ValidatingAdmissionPolicy")
	w.start()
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
	secret, err := w.server.Kube.CoreV1().Secrets(w.namespace).Get(t.Context(), lease.AccessSecretName(), metav1.GetOptions{})
	if err != nil || secret.Labels["job"] != "7" || secret.Annotations[guestcluster.CustomRunAnnotation] != "" {
		t.Errorf("the access Secret has labels %v and annotations %v (%v)", secret.Labels, secret.Annotations, err)
	}
}
