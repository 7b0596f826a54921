//go:build integration

package broker_test

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	clocktesting "k8s.io/utils/clock/testing"

	"opdev.io/guestcluster/internal/hostclient"
	"opdev.io/guestcluster/internal/wiring"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/test/internal/broker"
)

func TestEveryDeniedWriteIsReported(t *testing.T) {
	t.Parallel()
	newWorld(t, nil).denyEveryWrite(metav1.StatusReasonForbidden, size(1, 0))
}

func TestEveryDeniedWriteByType(t *testing.T) {
	t.Parallel()
	t.Run("crc", func(t *testing.T) {
		t.Parallel()
		newCRCWorld(t, nil).denyEveryWrite(metav1.StatusReasonInvalid, crcPool(0), "<CREATE networkpolicies>")
	})
	t.Run("hcp", func(t *testing.T) {
		t.Parallel()
		w := newHCPWorld(t, nil)
		ca := &v1alpha1.LocalReference{Name: w.corporateCA().Name}
		pool := hcpPool(0, func(t *v1alpha1.ClusterTemplate) { t.TrustedCARef = ca })
		w.denyEveryWrite(metav1.StatusReasonRequestEntityTooLarge, pool, "<CREATE configmaps-ca>")
	})
	t.Run("host", func(t *testing.T) {
		t.Parallel()
		w := newHostWorld(t, broker.NewLab(t), nil)
		w.inventory(hostA)
		w.denyEveryWrite(metav1.StatusReasonInvalid, func(s *v1alpha1.ClusterPoolSpec) { *s = broker.HostPool(1, 1) })
	})
}

// denyEveryWrite denies every write from the first finalizer to the teardown, so it
// also covers kinds that are added later. The expected writes must be among them.
func (w *world) denyEveryWrite(reason metav1.StatusReason, pool func(*v1alpha1.ClusterPoolSpec), expected ...string) {
	g := gated(w, reason, ".")
	w.t.Cleanup((&hostWorld{world: g.world, inventories: hostclient.NewAPI(w.server.Guest).Inventories(g.namespace)}).deleteAll)
	g.pool(pool)
	g.lease(job, nil)
	g.allowUntilBound(job)
	g.release(job)
	g.lease("next", nil)
	g.allowUntilBound("next")
	g.open()
	g.poolCondition(v1alpha1.ConditionReady, v1alpha1.ReasonPoolReady)
	for _, write := range append(expected, "<CREATE pipelineruns>", "<CREATE secrets-access>", "<UPDATE clusterinstances spec>", "<UPDATE clusterinstances terminating>") {
		if !slices.Contains(g.allowed, write) {
			w.t.Errorf("%s was never denied, only %v", write, g.allowed)
		}
	}
}

func TestDeniedRunIsReportedOnce(t *testing.T) {
	t.Parallel()
	g := gated(newWorld(t, nil), metav1.StatusReasonForbidden, "CREATE pipelineruns")
	t.Cleanup(g.giveBack)
	g.pool(size(1, 0))
	g.lease(job, nil)
	before := g.instanceCondition("pool-0", v1alpha1.ConditionReady, v1alpha1.ReasonAccessMissing, "ValidatingAdmissionPolicy")
	for n := range 6 { // transition times have a resolution of one second
		g.set("reconcile", fmt.Sprint(n))
		time.Sleep(pause)
	}
	if after := g.slot(0); after.ResourceVersion != before.ResourceVersion {
		t.Fatalf("the status was rewritten: %v, then %v", before.Status.Conditions, after.Status.Conditions)
	}
	g.open()
	g.bound(job)
}

func TestDeniedByFailingWebhook(t *testing.T) {
	t.Parallel()
	w := running(t, nil)
	withoutTLS := httptest.NewServer(http.NotFoundHandler())
	defer withoutTLS.Close()
	applyManifests(t, fmt.Sprintf(`
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: {name: %[1]s}
webhooks:
- name: broken.example.com
  clientConfig: {url: "https://%[2]s"}
  namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: %[1]s}}
  rules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [secrets]}]
  sideEffects: None
  admissionReviewVersions: [v1]`, w.namespace, withoutTLS.Listener.Addr()))
	w.awaitDryRunError("broken.example.com")
	w.pool(size(1, 0))
	w.lease(job, nil)
	w.blockedBy(v1alpha1.ReasonRequestRefused, "broken.example.com")
	if err := w.server.Kube.AdmissionregistrationV1().ValidatingWebhookConfigurations().Delete(t.Context(), w.namespace, metav1.DeleteOptions{}); err != nil {
		t.Fatal(err)
	}
	w.bound(job)
}

func TestDeniedByQuotaOfZeroInstances(t *testing.T) {
	t.Parallel()
	const none = `{"count/clusterinstances.guestcluster.opdev.io": "0"}`
	w := running(t, nil)
	applyManifests(t, fmt.Sprintf("apiVersion: v1\nkind: ResourceQuota\nmetadata: {name: none, namespace: %s}\nspec: {hard: %s}", w.namespace, none))
	// The quota controller needs up to 30 s to discover a new CRD.
	quotas, status := w.server.Kube.CoreV1().ResourceQuotas(w.namespace), `{"status": {"hard": `+none+`, "used": `+none+`}}`
	if _, err := quotas.Patch(t.Context(), "none", types.MergePatchType, []byte(status), metav1.PatchOptions{}, "status"); err != nil {
		t.Fatal(err)
	}
	w.pool(size(1, 0))
	w.lease(job, nil)
	w.poolCondition(v1alpha1.ConditionReady, v1alpha1.ReasonRequestRefused, "exceeded quota: none")
	w.reason(job, v1alpha1.ReasonPoolNotProvisioning, "exceeded quota: none")
	if err := quotas.Delete(t.Context(), "none", metav1.DeleteOptions{}); err != nil {
		t.Fatal(err)
	}
	w.bound(job)
	w.poolCondition(v1alpha1.ConditionReady, v1alpha1.ReasonPoolReady)
}

func TestRecreateKeepsTheSparesWhileTheirReplacementsAreDenied(t *testing.T) {
	t.Parallel()
	w := running(t, nil)
	w.pool(func(s *v1alpha1.ClusterPoolSpec) {
		size(1, 1)(s)
		s.UpdateStrategy = v1alpha1.UpdateRecreate
	})
	w.available(1)
	spare := w.slot(0)
	w.set.Stop()
	gated(w, metav1.StatusReasonForbidden, "<CREATE clusterinstances>")
	w.editPool(poolName, `{"spec": {"template": {"labels": {"team": "unknown"}}}}`)
	w.poolCondition(v1alpha1.ConditionProvisioningAllowed, v1alpha1.ReasonRequestRefused, "CREATE clusterinstances")
	w.editPool(poolName, `{"spec": {"template": {"labels": null}}}`)
	w.available(1)
	w.survive(1, spare)
	w.giveBack()
}

func TestRecreateReplacesTheSparesThatFillAQuota(t *testing.T) {
	t.Parallel()
	const one = `{"count/clusterinstances.guestcluster.opdev.io": "1"}`
	w := running(t, nil)
	w.pool(func(s *v1alpha1.ClusterPoolSpec) {
		size(1, 1)(s)
		s.UpdateStrategy = v1alpha1.UpdateRecreate
	})
	w.available(1)
	spare := w.slot(0)
	applyManifests(t, fmt.Sprintf("apiVersion: v1\nkind: ResourceQuota\nmetadata: {name: full, namespace: %s}\nspec: {hard: %s}",
		w.namespace, one))
	// The quota controller needs up to 30 s to discover a new CRD.
	status := []byte(`{"status": {"hard": ` + one + `, "used": ` + one + `}}`)
	quotas := w.server.Kube.CoreV1().ResourceQuotas(w.namespace)
	_, err := quotas.Patch(t.Context(), "full", types.MergePatchType, status, metav1.PatchOptions{}, "status")
	w.succeeds(err)
	w.eventually("the quota to refuse an instance", func(ctx context.Context) string {
		other := &v1alpha1.ClusterInstance{ObjectMeta: metav1.ObjectMeta{Name: "other"}, Spec: v1alpha1.ClusterInstanceSpec{
			Type: spare.Spec.Type, Provisioning: spare.Spec.Provisioning,
		}}
		_, err := w.instances.Create(ctx, other, metav1.CreateOptions{DryRun: []string{metav1.DryRunAll}})
		if err != nil && strings.Contains(err.Error(), "exceeded quota") {
			return ""
		}
		return fmt.Sprint("got ", err)
	})
	w.editPool(poolName, `{"spec": {"template": {"params": {"flavour": "other"}}}}`)
	w.destroyed(spare)
}

// gatedWithClock also returns a function that advances the clock and enqueues the lease.
func gatedWithClock(t *testing.T, acts script, pattern string) (*gatedWorld, func(time.Duration)) {
	w, clock := newWorld(t, acts), clocktesting.NewFakeClock(time.Now())
	w.clock = clock
	g := gated(w, metav1.StatusReasonInvalid, pattern)
	t.Cleanup(g.giveBack)
	g.pool(one)
	g.lease(job, nil)
	return g, func(d time.Duration) {
		clock.Step(d)
		patch := fmt.Appendf(nil, `{"metadata":{"annotations":{"now":%q}}}`, clock.Now())
		if _, err := g.leases.Patch(t.Context(), job, types.MergePatchType, patch, metav1.PatchOptions{}); err != nil {
			t.Fatal(err)
		}
	}
}

func TestDeniedAccessSecretEndsTheLease(t *testing.T) {
	t.Parallel()
	g, advance := gatedWithClock(t, nil, "CREATE secrets-access")
	g.reason(job, v1alpha1.ReasonRequestRefused, "ValidatingAdmissionPolicy")
	advance(plan.BlockedLimit)
	g.phase(job, v1alpha1.LeaseFailed)
}

func TestDeniedRestoreOfAccessSecret(t *testing.T) {
	t.Parallel()
	g, advance := gatedWithClock(t, nil, "nothing")
	deleteSecret := func() {
		if err := serverOf(t).Kube.CoreV1().Secrets(g.namespace).Delete(t.Context(), job+"-access", metav1.DeleteOptions{}); err != nil {
			t.Fatal(err)
		}
	}
	g.bound(job)
	g.set("deny", "CREATE secrets-access")
	deleteSecret()
	advance(10 * time.Second)
	g.leaseReady(v1alpha1.ReasonRequestRefused, "ValidatingAdmissionPolicy")
	crcWorld{g.world}.secret(job+"-access", "owner", "another")
	advance(time.Second)
	g.leaseReady(v1alpha1.ReasonAccessSecretConflict)
	deleteSecret()
	g.open()
	g.leaseReady(v1alpha1.ReasonInstanceBound)
	g.bound(job)
}

func TestDeniedSecondAttemptTimesOut(t *testing.T) {
	t.Parallel()
	g, advance := gatedWithClock(t, always(broker.Act{Hang: true}), "nothing")
	i := g.instanceCondition("pool-0", v1alpha1.ConditionReady, v1alpha1.ReasonRunRunning)
	g.set("deny", "CREATE pipelineruns")
	if err := serverOf(t).Tekton.TektonV1().PipelineRuns(g.namespace).Delete(t.Context(), i.Status.Run.Name, metav1.DeleteOptions{}); err != nil {
		t.Fatal(err)
	}
	g.blockedBy(v1alpha1.ReasonRequestRefused, "<CREATE pipelineruns>")
	advance(time.Hour)
	g.wake(i.Name)
	g.reason(job, v1alpha1.ReasonProvisioningFailing, string(v1alpha1.ReasonProvisioningTimeout), "<CREATE pipelineruns>")
}

func TestDeniedBundleWritesAreReported(t *testing.T) {
	t.Parallel()
	b := newBundleWorld(t, nil)
	g := gated(newCRCWorld(t, nil).world, metav1.StatusReasonInvalid, "crcbundles|CREATE pipelineruns")
	broker.StartSet(t, g.config, broker.SetOptions{Namespace: guestcluster.BundleNamespace, Controllers: wiring.Bundles()[:1],
		Wrap: func(next http.RoundTripper) http.RoundTripper { return onlyBundle{name: b.name, next: next} }})
	t.Cleanup(b.giveBack)
	t.Cleanup(g.giveBack)
	g.pool(func(s *v1alpha1.ClusterPoolSpec) {
		b.pool(s)
		s.Provisioning = nil
	})
	g.poolCondition(v1alpha1.ConditionReady, v1alpha1.ReasonRequestRefused, "<CREATE crcbundles>")
	g.lease(job, nil)
	for _, write := range []string{"<CREATE crcbundles>", "<UPDATE crcbundles metadata>", "<CREATE pipelineruns>"} {
		g.reason(job, v1alpha1.ReasonPoolNotProvisioning, write)
		g.set("allow", write)
	}
	g.open()
	b.ready()
}
