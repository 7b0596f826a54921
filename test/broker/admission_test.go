package broker_test

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

// webhookDown follows k8s.io/apiserver, pkg/util/webhook/error.go: ErrCallingWebhook.
const webhookDown = `Internal error occurred: failed calling webhook "policy.example.com": connection refused`

var guestRoutes = schema.GroupVersionResource{Group: "route.openshift.io", Version: "v1", Resource: "routes"}

func refuseRequests(matches func(*http.Request) bool, code int, message string) wrapper {
	return hookRequests(func(r *http.Request) *http.Response {
		if !matches(r) {
			return nil
		}
		const status = `{"apiVersion": "v1", "kind": "Status", "status": "Failure", "code": %d, "message": %q}`
		body := io.NopCloser(strings.NewReader(fmt.Sprintf(status, code, message)))
		return &http.Response{StatusCode: code, Header: http.Header{"Content-Type": {"application/json"}}, Body: body}
	})
}

// rewriter simulates a mutating webhook that replaces a text in the controller's writes of one resource.
type rewriter struct {
	resource, from, to string
	enabled            atomic.Bool
	writes             atomic.Int32
}

func (m *rewriter) wrap(next http.RoundTripper) http.RoundTripper {
	matches := writeOf("/"+m.resource, m.from)
	return transport(func(r *http.Request) (*http.Response, error) {
		if m.enabled.Load() && matches(r) {
			m.writes.Add(1)
			body, _ := io.ReadAll(r.Body) // writeOf has put it in memory
			r.Body = io.NopCloser(bytes.NewReader(bytes.Replace(body, []byte(m.from), []byte(m.to), 1)))
		}
		return next.RoundTrip(r)
	})
}

// backsOff lets five minutes pass, in which a backoff from five seconds allows seven writes.
func (m *rewriter) backsOff(t *testing.T) {
	t.Helper()
	time.Sleep(5 * time.Minute)
	if m.writes.Load() < 2 || m.writes.Load() > 8 {
		t.Errorf("%d writes of %s in five minutes", m.writes.Load(), m.resource)
	}
}

func TestRewrittenRouteIsReportedAndBacksOff(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w, policy := crcWorld{newWorld(t, nil)}, &rewriter{resource: "routes", from: `"host":"`, to: `"host":"team-`}
		w.start(policy.wrap)
		w.pool(one)
		w.available(1)
		i := w.slot(0)
		w.lease(job, nil)
		w.bound(job)
		policy.enabled.Store(true)
		w.remove(guestRoutes, i.DerivedName())
		w.instanceCondition(i.Name, v1alpha1.ConditionProvisioningAllowed, v1alpha1.ReasonChildModified, "admission changes spec.host")
		policy.backsOff(t)
		policy.enabled.Store(false)
		time.Sleep(5 * time.Minute)
		w.instanceCondition(i.Name, v1alpha1.ConditionProvisioningAllowed, v1alpha1.ReasonNamespaceEnabled)
		w.giveBack()
	})
}

func TestRewrittenRunStrategyIsReportedAndBacksOff(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w, policy := newCRCWorld(t, nil), &rewriter{resource: "virtualmachines", from: `"Always"`, to: `"Manual"`}
		w.start(policy.wrap)
		i := w.ready(w.instance(byHand()).Name)
		policy.enabled.Store(true)
		w.halt(i.DerivedName())
		w.instanceCondition(i.Name, v1alpha1.ConditionProvisioningAllowed, v1alpha1.ReasonChildModified, "spec.runStrategy")
		policy.backsOff(t)
	})
}

func TestRewrittenAllowlistOnlyWarns(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w, policy := newWorld(t, nil), &rewriter{resource: "routes", from: "192.0.2.0/24", to: "10.0.0.0/8"}
		policy.enabled.Store(true)
		w.start(policy.wrap)
		w.pool(func(s *v1alpha1.ClusterPoolSpec) { s.Template.AllowedSourceRanges = []string{"192.0.2.0/24"} })
		w.available(1)
		w.warns(v1alpha1.ReasonChildModified, "ip_allowlist")
		policy.backsOff(t)
	})
}

func TestRouteThatKeepsBeingChangedBacksOff(t *testing.T) {
	t.Parallel()
	for cause, change := range map[string]func(w *world, name string) error{
		"keeps being deleted": func(w *world, name string) error {
			return w.server.Dynamic.Resource(guestRoutes).Namespace(w.namespace).Delete(w.t.Context(), name, metav1.DeleteOptions{})
		},
		"spec.to.name of Route": func(w *world, name string) error {
			routes, patch := w.server.Dynamic.Resource(guestRoutes).Namespace(w.namespace), `{"spec": {"to": {"name": "x"}}}`
			_, err := routes.Patch(w.t.Context(), name, types.MergePatchType, []byte(patch), metav1.PatchOptions{})
			return err
		},
	} {
		runInMemory(t, cause, func(t *testing.T) {
			w, counter := newWorld(t, nil), &rewriter{resource: "routes", from: "passthrough", to: "passthrough"}
			w.start(counter.wrap)
			w.pool(one)
			w.available(1)
			i := w.slot(0)
			counter.enabled.Store(true)
			for range 60 {
				_ = change(w, i.DerivedName()) // the Route may not exist
				time.Sleep(time.Second)
			}
			if counter.writes.Load() > 6 {
				t.Errorf("%d Routes were created in a minute", counter.writes.Load())
			}
			w.instanceCondition(i.Name, v1alpha1.ConditionProvisioningAllowed, v1alpha1.ReasonChildModified, cause)
		})
	}
}

func TestRewrittenHostIsReported(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w, policy := newHostWorld(t, broker.NewLab(t), nil), &rewriter{resource: "hosts/", from: `"rack":"b"`, to: `"rack":"a"`}
		policy.enabled.Store(true)
		w.start(policy.wrap)
		w.inventory(hostA)
		for _, rack := range []v1alpha1.LabelValue{"a", "b"} {
			w.edit(func(s *v1alpha1.HostInventorySpec) { s.Hosts[0].Labels = map[string]v1alpha1.LabelValue{"rack": rack} })
			time.Sleep(time.Minute)
		}
		w.warns(v1alpha1.ReasonChildModified, "admission changes metadata.labels.rack of Host")
		w.free(hostA)
	})
}

func TestRewrittenRecordOfLabelsIsReported(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w, policy := newWorld(t, nil), &rewriter{resource: "clusterinstances/pool-0", from: "tier=large", to: "tier=small"}
		w.start(policy.wrap)
		w.pool(one)
		w.available(1)
		policy.enabled.Store(true)
		w.editPool(poolName, `{"metadata": {"labels": {"tier": "large"}}}`)
		w.warns(v1alpha1.ReasonRequestRefused, "admission changes the annotation")
	})
}

// Kubernetes takes a pod out of its Service while any of its containers is not ready.
func TestInjectedContainerCannotEmptyTheService(t *testing.T) {
	t.Parallel()
	for name, start := range spareOnMachineA {
		runInMemory(t, name, func(t *testing.T) {
			w, _ := start(t)
			service, err := w.server.Kube.CoreV1().Services(w.namespace).Get(t.Context(), w.slot(0).DerivedName(), metav1.GetOptions{})
			w.succeeds(err)
			if !service.Spec.PublishNotReadyAddresses {
				t.Error("the Service depends on the readiness of the pod")
			}
		})
	}
}

const hangingSidecar = "conditions: [{type: Initialized, status: 'False'}], " +
	"initContainerStatuses: [{name: mesh, state: {running: {startedAt: '1999-01-01T00:00:00Z'}}}]"

func TestHangingInitContainerOfANodeIsNamed(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := podWorld{newWorld(t, always(broker.Act{Hang: true}))}
		w.enable()
		w.start()
		w.podPool(1, "")
		w.runStarted()
		w.report(w.nodes("0")[0], hangingSidecar)
		w.poolCondition(v1alpha1.ConditionProvisioningHealthy, v1alpha1.ReasonInstanceBlocked, "waits for init container mesh")
	})
}

func TestHangingInitContainerOfALauncherIsNamed(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := newCRCWorld(t, always(broker.Act{Hang: true}))
		w.start()
		w.pool(crcPool(1))
		i := podWorld(w).runStarted()
		w.applyManifest(fmt.Sprintf(`{apiVersion: kubevirt.io/v1, kind: VirtualMachineInstance, spec: {domain: {devices: {}}},
			metadata: {name: %s, namespace: %s, labels: {guestcluster.opdev.io/endpoint: %q}}}`, i.DerivedName(), w.namespace, i.UID))
		podWorld(w).report(w.launch(i, "Scheduling"), hangingSidecar)
		w.instanceCondition(i.Name, v1alpha1.ConditionReady, v1alpha1.ReasonRunBlocked, "waits for init container mesh")
	})
}

// unrenewedLease returns a world with a bound lease, whose renewals an unreachable webhook refuses while down is set.
func unrenewedLease(t *testing.T, down *atomic.Bool) *world {
	w, renewal := auditedWorld(t), writeOf("/clusterleases/"+job, `{"spec":{"renewTime"`)
	w.start(refuseRequests(func(r *http.Request) bool { return down.Load() && renewal(r) }, http.StatusInternalServerError, webhookDown))
	heartbeatLost.prepare(w)
	down.Store(true)
	return w
}

func TestWebhookOutageEndsNoLease(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		var down atomic.Bool
		w := unrenewedLease(t, &down)
		time.Sleep(30 * time.Minute)
		w.warns(v1alpha1.ReasonRequestRefused, "policy.example.com")
		down.Store(false)
		time.Sleep(heartbeatTimeout/4 - time.Second)
		w.bound(job) // the holder has had this long to renew
		time.Sleep(heartbeatTimeout / 2)
		w.reason(job, v1alpha1.ReasonHeartbeatLost, "the client was killed")
		w.end()
	})
}

func TestWebhookOutageKeepsALeaseForAnHour(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := unrenewedLease(t, &atomic.Bool{})
		time.Sleep(time.Hour)
		w.bound(job)
		bound := time.Now().Add(-time.Hour)
		w.reason(job, v1alpha1.ReasonHeartbeatLost, "unreachable webhook")
		if time.Since(bound) > time.Hour+heartbeatTimeout+time.Second {
			t.Errorf("the lease ended after %s", time.Since(bound))
		}
		w.end()
	})
}
