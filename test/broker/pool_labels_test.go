package broker_test

import (
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/cert"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

func oneSpare(s *v1alpha1.ClusterPoolSpec) { s.WarmSpares = 1 }

func (w *world) recordHas(instance, label string) *v1alpha1.ClusterInstance {
	w.t.Helper()
	return broker.Await(w.t, w.instances, instance, func(i *v1alpha1.ClusterInstance, found bool) string {
		if !found {
			return "no such instance"
		}
		return unlessContains(i.Annotations[guestcluster.PoolLabelsAnnotation], label)
	})
}

// requestHook answers a request itself if it returns a response.
type requestHook struct {
	next http.RoundTripper
	hook func(*http.Request) *http.Response
}

func (h requestHook) RoundTrip(r *http.Request) (*http.Response, error) {
	if response := h.hook(r); response != nil {
		return response, nil
	}
	return h.next.RoundTrip(r)
}

func hookRequests(hook func(*http.Request) *http.Response) wrapper {
	return func(next http.RoundTripper) http.RoundTripper { return requestHook{next, hook} }
}

func TestOutdatedSpareKeepsTheLabelsOfItsPool(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := running(t, nil)
		w.smallPool("a", oneSpare)
		w.editPool("a", `{"metadata":{"labels":{"guestcluster.opdev.io/arch":"amd64","cni":"calico"}}}`)
		w.rest(time.Second)
		w.editPool("a", `{"metadata":{"labels":{"cni":"cilium"}},"spec":{"paused":true,"template":{"labels":{"cost":"ci"}}}}`)
		w.rest(time.Second)
		w.lease("new", selecting("cni=cilium"))
		w.reason("new", v1alpha1.ReasonPoolPaused)
		w.lease("any", selecting(guestcluster.PoolArchLabel+"=amd64"))
		w.boundIn("any", "a")
	})
}

func TestRecordOfLabelsFollowsACurrentSpare(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := running(t, nil)
		w.smallPool("a", oneSpare)
		w.recordHas("a-0", "tier=small")
		const asBeforeAnUpgrade = `{"metadata":{"annotations":{"` + guestcluster.PoolLabelsAnnotation + `":null}}}`
		if _, err := w.instances.Patch(t.Context(), "a-0", types.MergePatchType, []byte(asBeforeAnUpgrade), metav1.PatchOptions{}); err != nil {
			t.Fatal(err)
		}
		w.recordHas("a-0", "tier=small")
		w.rest(time.Hour)

		w.lease(job, selecting("tier=small"))
		w.boundIn(job, "a")
		w.rest(time.Minute)
		before := w.meter.Writes()
		w.editPool("a", `{"metadata":{"labels":{"tier":"large"}}}`)
		time.Sleep(time.Minute)
		if diff := cmp.Diff(before, w.meter.Writes()); diff != "" {
			t.Errorf("a label of a pool without spares caused writes: %s", diff)
		}
	})
}

func TestRefusedRecordOfLabelsStopsNoPool(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		const refusal = `{"kind":"Status","apiVersion":"v1","status":"Failure","reason":"Forbidden","code":403,` +
			`"message":"admission webhook \"policy.test\" denied the request: annotations are frozen"}`
		var allowed atomic.Bool
		var refused atomic.Int32
		w := newWorld(t, nil)
		w.start(hookRequests(func(r *http.Request) *http.Response {
			if r.Method != http.MethodPatch || allowed.Load() {
				return nil
			}
			patch, _ := io.ReadAll(r.Body)
			r.Body = io.NopCloser(strings.NewReader(string(patch)))
			if !strings.Contains(string(patch), guestcluster.PoolLabelsAnnotation) {
				return nil
			}
			refused.Add(1)
			return &http.Response{StatusCode: http.StatusForbidden, Request: r,
				Header: http.Header{"Content-Type": {"application/json"}}, Body: io.NopCloser(strings.NewReader(refusal))}
		}))
		t.Cleanup(w.giveBack)
		w.smallPool(poolName, oneSpare)
		w.editPool(poolName, `{"metadata":{"labels":{"tier":"large"}},"spec":{"maxSize":2,"warmSpares":2}}`)
		w.available(2)
		w.poolCondition(v1alpha1.ConditionReady, v1alpha1.ReasonPoolReady)
		w.awaitTold("ClusterPool", poolName, string(v1alpha1.ReasonRequestRefused))
		if n := refused.Load(); n != 1 {
			t.Errorf("%d patches were refused, want one", n)
		}
		allowed.Store(true)
		time.Sleep(5 * time.Minute)
		w.recordHas("pool-0", "tier=large")
	})
}

func TestPoolThatReadsNoInputsRecordsNoLabels(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := running(t, nil)
		ca, _, err := cert.GenerateSelfSignedCertKey("example.com", nil, nil)
		if err != nil {
			t.Fatal(err)
		}
		configMaps := w.server.Kube.CoreV1().ConfigMaps(w.namespace)
		input := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: "ca"}, Data: map[string]string{"ca.pem": string(ca)}}
		if _, err := configMaps.Create(t.Context(), input, metav1.CreateOptions{}); err != nil {
			t.Fatal(err)
		}
		w.smallPool(poolName, func(s *v1alpha1.ClusterPoolSpec) {
			s.WarmSpares, s.Template.TrustedCARef = 1, &v1alpha1.LocalReference{Name: "ca"}
		})
		if err := configMaps.Delete(t.Context(), "ca", metav1.DeleteOptions{}); err != nil {
			t.Fatal(err)
		}
		w.editPool(poolName, `{"metadata":{"labels":{"tier":"large"}}}`)
		w.poolCondition(v1alpha1.ConditionProvisioningAllowed, v1alpha1.ReasonInvalidTemplate)
		time.Sleep(time.Minute)
		w.recordHas("pool-0", "tier=small")
	})
}
