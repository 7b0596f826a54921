package broker_test

import (
	"bytes"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

// heldWrite delays the controllers' writes of instances that have a method and a text, until resume is closed.
type heldWrite struct {
	next         http.RoundTripper
	method, text string
	arrived      func()
	resume       chan struct{}
}

func (h heldWrite) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Method == h.method && strings.Contains(r.URL.Path, "/clusterinstances/") {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			return nil, err
		}
		r.Body = io.NopCloser(bytes.NewReader(body))
		if strings.Contains(string(body), h.text) {
			h.arrived()
			select {
			case <-h.resume:
			case <-r.Context().Done():
			}
		}
	}
	return h.next.RoundTrip(r)
}

func TestDrainRacesWithABind(t *testing.T) {
	t.Parallel()
	// start returns a spare on hostA. hostB is free.
	start := func(t *testing.T, method, text string) (w *hostWorld, spare *v1alpha1.ClusterInstance, arrived, resume chan struct{}) {
		w, arrived, resume = newHostWorld(t, broker.NewLab(t), nil), make(chan struct{}), make(chan struct{})
		w.audit()
		once := sync.OnceFunc(func() { close(arrived) })
		w.start(func(next http.RoundTripper) http.RoundTripper { return heldWrite{next, method, text, once, resume} })
		t.Cleanup(w.deleteAll)
		w.inventory(hostA)
		w.pool(func(s *v1alpha1.ClusterPoolSpec) { *s = broker.HostPool(1, 1); s.MinSize = 1 })
		w.available(1)
		w.list(hostA, hostB)
		w.free(hostB)
		return w, w.slot(0), arrived, resume
	}
	drain := func(w *hostWorld) {
		w.wrote(w.hosts.Patch(w.t.Context(), w.inUse(hostA).Name, types.MergePatchType, []byte(`{"spec":{"drain":true}}`), metav1.PatchOptions{}))
	}
	await := func(t *testing.T, arrived chan struct{}) {
		t.Helper()
		select {
		case <-arrived:
		case <-time.After(broker.Patience):
			t.Fatal("the controller did not send the write")
		}
	}

	runInMemory(t, "a lease that claims the spare first keeps it", func(t *testing.T) {
		w, spare, arrived, resume := start(t, http.MethodDelete, "")
		drain(w)
		await(t, arrived)
		w.lease("job", nil)
		w.bound("job")
		close(resume)
		w.hostIs(hostA, v1alpha1.HostInUse, v1alpha1.ReasonHostDraining, "the end of lease")
		if _, i := w.bound("job"); i.UID != spare.UID || i.DeletionTimestamp != nil {
			t.Fatalf("the lease lost its cluster: %+v", i.ObjectMeta)
		}
		w.release("job")
		w.hostIs(hostA, v1alpha1.HostUnavailable, v1alpha1.ReasonHostDrained)
		w.inUse(hostB)
		w.counted(hostA, 1, 1)
	})
	runInMemory(t, "a lease that has only reserved it gets another cluster", func(t *testing.T) {
		w, spare, arrived, resume := start(t, http.MethodPatch, "claimRef")
		w.lease("job", nil)
		await(t, arrived)
		drain(w)
		w.destroyed(spare)
		close(resume)
		if _, i := w.bound("job"); w.inUse(hostB).Spec.ConsumerRef.UID != i.UID {
			t.Error("the lease's cluster is not on the other host")
		}
		w.hostIs(hostA, v1alpha1.HostUnavailable, v1alpha1.ReasonHostDrained)
		w.counted(hostA, 1, 1)
	})
}
