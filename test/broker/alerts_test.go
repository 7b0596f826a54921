//go:build integration

package broker_test

import (
	"fmt"
	"net/http"
	"os/exec"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/common/expfmt"
	"go.opentelemetry.io/otel"
	otelprometheus "go.opentelemetry.io/otel/exporters/prometheus"
	sdkmetric "go.opentelemetry.io/otel/sdk/metric"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

func withoutPipeline(spares int32, paused bool) func(*testing.T) {
	return func(t *testing.T) {
		running(t, nil).pool(func(s *v1alpha1.ClusterPoolSpec) {
			s.WarmSpares, s.Paused, s.Provisioning.Pipeline = spares, paused, "missing"
		})
	}
}

func onOneHost(spares, hostsEach int32) func(*testing.T) {
	return func(t *testing.T) {
		w := runningHosts(t, nil)
		w.inventory(hostA)
		w.pool(func(s *v1alpha1.ClusterPoolSpec) {
			*s = broker.HostPool(spares, hostsEach)
			s.WarmSpares = spares
		})
	}
}

// withBundle creates a crc pool, and writes the status of its bundle in place of the bundle controller.
func withBundle(reason v1alpha1.Reason) func(*testing.T) {
	return func(t *testing.T) {
		b, w := newBundleWorld(t, nil), newCRCWorld(t, nil)
		bundle := b.create(nil)
		bundle.MarkWaiting(reason, "waiting")
		_, err := b.bundles.UpdateStatus(t.Context(), bundle, metav1.UpdateOptions{})
		w.succeeds(err)
		w.start()
		w.pool(b.pool)
	}
}

// situations have the one alert that must fire, if any, and the minute by which the manual promises it.
var situations = map[string]struct {
	begin  func(*testing.T)
	alert  string
	minute int
}{
	"the pool has no Pipeline":       {withoutPipeline(1, false), "GuestclusterPoolNotReady", 15},
	"a paused pool has no Pipeline":  {begin: withoutPipeline(1, true)},
	"an empty pool has no Pipeline":  {begin: withoutPipeline(0, false)},
	"a lease names no existing pool": {func(t *testing.T) { running(t, nil).lease(job, nil) }, "GuestclusterLeasesWithoutPool", 30},
	"a cold start is slow": {begin: func(t *testing.T) {
		w := running(t, always(broker.Act{Delay: 36 * time.Minute}))
		w.pool(size(2, 0))
		w.lease(job, nil)
	}},
	"a lease waits for a paused pool": {func(t *testing.T) {
		w := running(t, nil)
		w.pool(func(s *v1alpha1.ClusterPoolSpec) { s.Paused = true })
		w.lease(job, nil)
	}, "GuestclusterLeasesWait", 30},
	"a stranger leases from a healthy pool": {func(t *testing.T) {
		w := newWorld(t, nil)
		w.startSet(broker.SetOptions{})
		w.pool(size(2, 1))
		lease := &v1alpha1.ClusterLease{ObjectMeta: metav1.ObjectMeta{Name: job}}
		lease.Spec.PoolRef = v1alpha1.PoolReference{Namespace: w.namespace, Name: poolName}
		strangers := w.server.Guest.GuestclusterV1alpha1().ClusterLeases(newWorld(t, nil).namespace)
		_, err := strangers.Create(t.Context(), lease, metav1.CreateOptions{})
		w.succeeds(err)
	}, "GuestclusterLeasesWithoutPool", 30},
	"the inventory has too few hosts": {onOneHost(1, 2), "GuestclusterPoolNotReady", 15},
	"all hosts are in use":            {begin: onOneHost(2, 1)},
	"a bundle is being prepared":      {begin: withBundle(v1alpha1.ReasonBundlePreparing)},
	"a bundle cannot be prepared":     {withBundle(v1alpha1.ReasonPipelineNotFound), "GuestclusterPoolNotReady", 15},
	"slow spares become unhealthy": {func(t *testing.T) {
		w := running(t, always(broker.Act{Delay: 45 * time.Minute}))
		w.guests.HaveNode.Store(true)
		w.pool(size(1, 1))
		time.Sleep(45 * time.Minute)
		go func() {
			for range 75 {
				time.Sleep(time.Minute)
				spare := w.slot(0)
				if spare.IsReady() {
					w.guests.Break(broker.GuestHost(spare), broker.Degraded)
				}
			}
		}()
	}, "GuestclusterSparesUnhealthy", 79},
	"one spare is replaced": {begin: func(t *testing.T) {
		w, spares := staggeredSpares(t, 1, 1)
		w.guests.Break(broker.GuestHost(spares[0]), broker.Degraded)
	}},
	"all spares are unhealthy": {func(t *testing.T) {
		w, _ := staggeredSpares(t, 3, 3)
		w.guests.Break("", broker.Degraded)
	}, "GuestclusterSparesUnhealthy", 45},
	"each new spare becomes unhealthy": {func(t *testing.T) {
		w, _ := staggeredSpares(t, 1, 1)
		go func() {
			for range 36 {
				time.Sleep(2 * time.Minute)
				w.guests.Break(broker.GuestHost(w.slot(0)), broker.Degraded)
			}
		}()
	}, "GuestclusterSparesUnhealthy", 45},
	"a finalizer keeps an instance": {func(t *testing.T) {
		w := newWorld(t, nil)
		w.start()
		w.pool(size(2, 1))
		w.available(1)
		patch := []byte(`[{"op": "add", "path": "/metadata/finalizers/-", "value": "example.com/keep"}]`)
		_, err := w.instances.Patch(t.Context(), "pool-0", types.JSONPatchType, patch, metav1.PatchOptions{})
		w.succeeds(err)
		w.succeeds(w.instances.Delete(t.Context(), "pool-0", metav1.DeleteOptions{}))
	}, "GuestclusterDeletionStuck", 65},
	"the watch of leases is refused": {func(t *testing.T) {
		var ended atomic.Bool
		watchesLeases := func(r *http.Request) bool {
			return strings.HasSuffix(r.URL.Path, "/clusterleases") && r.URL.Query().Has("watch") && !ended.Load()
		}
		newWorld(t, nil).start(refuseRequests(watchesLeases, http.StatusTooManyRequests, "too many requests"))
		t.Cleanup(func() { ended.Store(true) })
	}, "GuestclusterCacheStale", 5},
}

// scrapeOnVirtualTime returns what the controllers serve in each minute, as the input of test/promql/evaluate.
// It replaces the meter of the process, so no other test may run beside it.
func scrapeOnVirtualTime(t *testing.T, minutes int, begin func(*testing.T)) string {
	_, err := exporter()
	if err != nil {
		t.Fatal(err)
	}
	defer otel.SetMeterProvider(otel.GetMeterProvider())
	var lines strings.Builder
	inBubble(t, func(t *testing.T) {
		registry := prometheus.NewRegistry()
		reader, err := otelprometheus.New(otelprometheus.WithRegisterer(registry), otelprometheus.WithoutScopeInfo())
		if err != nil {
			t.Fatal(err)
		}
		otel.SetMeterProvider(sdkmetric.NewMeterProvider(sdkmetric.WithReader(reader)))
		begin(t)
		time.Sleep(time.Second)
		for minute := range minutes {
			families, err := registry.Gather()
			if err != nil {
				t.Fatal(err)
			}
			samples, _ := expfmt.ExtractSamples(&expfmt.DecodeOptions{}, families...) // It knows all of their types.
			for _, sample := range samples {
				fmt.Fprintln(&lines, minute, sample.Value, sample.Metric)
			}
			// The sweep serves this, and works in all namespaces.
			fmt.Fprintln(&lines, minute, 0, "guestcluster_orphans")
			time.Sleep(time.Minute)
		}
	})
	return lines.String()
}

func TestAlertsFireOnlyForLastingFaults(t *testing.T) {
	for name, situation := range situations {
		t.Run(name, func(t *testing.T) {
			evaluate := exec.Command("go", "run", "-C", "../promql", "./evaluate")
			evaluate.Stdin, evaluate.Stderr = strings.NewReader(scrapeOnVirtualTime(t, 80, situation.begin)), t.Output()
			out, err := evaluate.Output()
			if err != nil {
				t.Fatal(err)
			}
			alert, minute := "", 0
			_, _ = fmt.Sscan(string(out), &alert, &minute)
			asPromised := alert == situation.alert && minute <= situation.minute
			if !asPromised || strings.Count(string(out), "\n") > 1 {
				t.Errorf("got %q, want %q by minute %d", out, situation.alert, situation.minute)
			}
		})
	}
}

func TestAPoolThatMayNotProvisionBeginsNoCounters(t *testing.T) {
	if strings.Contains(scrapeOnVirtualTime(t, 1, withoutPipeline(1, false)), "guestcluster_releases_total") {
		t.Error("the pool has series that would stay until a restart")
	}
}
