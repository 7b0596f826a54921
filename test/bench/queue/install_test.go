package queue

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/internal/hostclient"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/reconciler/probe"
	"opdev.io/guestcluster/test/internal/broker"
	"opdev.io/guestcluster/test/internal/server"
)

const poolNamespace = "clusters"

// install creates the namespaces, the budget and the pools.
func install(t testing.TB, s *server.Server, d day) {
	namespaces := map[string]map[string]string{poolNamespace: {guestcluster.EnabledLabel: "true"}}
	for _, j := range jobs {
		namespaces[j.Team] = nil
	}
	for name, labels := range namespaces {
		namespace := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name, Labels: labels}}
		if _, err := s.Kube.CoreV1().Namespaces().Create(t.Context(), namespace, metav1.CreateOptions{}); err != nil {
			t.Fatal(err)
		}
	}
	onHosts := d.Trial != nil && d.Trial.Hosts > 0
	var err error
	switch {
	case onHosts:
		err = installHosts(t.Context(), s, d.Trial.Hosts)
	case d.Class.Budget != noBudget:
		quota := &corev1.ResourceQuota{ObjectMeta: metav1.ObjectMeta{Name: "budget"}}
		quota.Spec.Hard = corev1.ResourceList{"requests.guestcluster.opdev.io/cpu": resource.MustParse(fmt.Sprint(d.Class.Budget))}
		_, err = s.Kube.CoreV1().ResourceQuotas(poolNamespace).Create(t.Context(), quota, metav1.CreateOptions{})
	}
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range d.pools() {
		object := p.object()
		if onHosts {
			object.Spec.Type, object.Spec.Template = v1alpha1.TypeHost, broker.HostPool(1, int32(p.Cores)).Template
			object.Spec.Provisioning.Pipeline = ""
		}
		if _, err := s.Guest.GuestclusterV1alpha1().ClusterPools(poolNamespace).Create(t.Context(), object, metav1.CreateOptions{}); err != nil {
			t.Fatal(err)
		}
	}
}

func installHosts(ctx context.Context, s *server.Server, count int) error {
	var addresses []string
	for n := range count {
		addresses = append(addresses, fmt.Sprint("192.0.2.", n+1))
	}
	credentials, inventory := broker.NewCredentials(broker.CredentialsName), broker.NewInventory(addresses...)
	_, secretErr := s.Kube.CoreV1().Secrets(poolNamespace).Create(ctx, credentials, metav1.CreateOptions{})
	_, err := hostclient.NewAPI(s.Guest).Inventories(poolNamespace).Create(ctx, inventory, metav1.CreateOptions{})
	return errors.Join(secretErr, err)
}

// drain takes one host out of service for a period.
func drain(t testing.TB, s *server.Server, from, until time.Time) {
	hosts := hostclient.NewAPI(s.Guest).Hosts(poolNamespace)
	for _, at := range []time.Time{from, until} {
		time.Sleep(time.Until(at))
		list, err := hosts.List(t.Context(), metav1.ListOptions{})
		if err == nil {
			patch := fmt.Appendf(nil, `{"spec": {"drain": %t}}`, at.Equal(from))
			_, err = hosts.Patch(t.Context(), list.Items[0].Name, types.MergePatchType, patch, metav1.PatchOptions{})
		}
		if err != nil {
			t.Error(err)
		}
	}
}

func (p pool) object() *v1alpha1.ClusterPool {
	spec := v1alpha1.ClusterPoolSpec{
		Type: v1alpha1.TypeCustom, MaxSize: int32(p.MaxSize), MaxConcurrent: maxConcurrent,
		AllowedNamespaces: &v1alpha1.NamespaceSelector{},
		Lease:             &v1alpha1.LeasePolicy{MaxTTL: optional(p.MaxTTL), MaxPriority: urgent, MaxHeld: new(int32(maxHeld))},
		Provisioning:      &v1alpha1.Provisioning{Pipeline: broker.Pipeline, RetryLimit: retryLimit},
		Template:          v1alpha1.ClusterTemplate{Cores: int32(p.Cores), Exposure: &v1alpha1.Exposure{Type: v1alpha1.ExposureExternal}},
	}
	spec.Lease.MaxPerNamespace = int32(p.MaxPerNamespace)
	if p.Deprovisions {
		spec.Provisioning.DeprovisionPipeline = broker.DeprovisionPipeline
	}
	if p.Spares > 0 {
		spec.Schedules = []v1alpha1.PoolSchedule{{
			Name: "working-hours", Cron: time.Time{}.Add(opening - warmUp).Format("4 15 * * *"),
			Duration: *optional(warmUp + workingHours), WarmSpares: new(int32(p.Spares)),
		}}
	}
	return &v1alpha1.ClusterPool{ObjectMeta: metav1.ObjectMeta{Name: p.Name, Labels: p.Labels}, Spec: spec}
}

// optional returns nil for zero.
func optional(d time.Duration) *v1alpha1.Duration {
	if d == 0 {
		return nil
	}
	return &v1alpha1.Duration{Duration: metav1.Duration{Duration: d}}
}

// script gives each run of an instance its outcome. The Provisioner calls it for one run at a time.
func (d day) script(opens time.Time) func(instance, attempt string) broker.Act {
	started := map[string]int{}
	return func(instance, attempt string) broker.Act {
		if strings.HasPrefix(attempt, "deprovision-") {
			return broker.Act{Delay: deletion}
		}
		pool := instance[:strings.LastIndex(instance, "-")]
		next := d.Attempts[pool][started[pool]%len(d.Attempts[pool])]
		started[pool]++
		fails := next.Fails || d.Outage.covers(pool, time.Since(opens))
		return broker.Act{Delay: next.Takes, Fail: fails, ExitCode: 1, Message: "the cluster did not start"}
	}
}

// withoutEvents accepts Events and stores none. The API in memory would keep them all day, and read them all for each list.
type withoutEvents struct{ next http.RoundTripper }

func dropEvents(next http.RoundTripper) http.RoundTripper { return withoutEvents{next} }

func (w withoutEvents) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Method == http.MethodGet || !strings.Contains(r.URL.Path, "/events") {
		return w.next.RoundTrip(r)
	}
	header, body := http.Header{"Content-Type": {"application/json"}}, strings.NewReader(`{"apiVersion":"v1","kind":"Event"}`)
	return &http.Response{StatusCode: http.StatusOK, Request: r, Header: header, Body: io.NopCloser(body)}, r.Body.Close()
}

// healthyGuests is a Prober whose probes succeed at once.
type healthyGuests struct {
	notify func(types.NamespacedName)

	mu      sync.Mutex
	results map[types.NamespacedName]probe.Result
}

func newHealthyGuests(_ context.Context, notify func(types.NamespacedName)) probe.Prober {
	return &healthyGuests{notify: notify, results: map[types.NamespacedName]probe.Result{}}
}

func (g *healthyGuests) Request(key types.NamespacedName, target probe.Target) {
	g.mu.Lock()
	g.results[key] = probe.Result{UID: target.UID, At: time.Now(), Full: target.Full, Guests: len(g.results)}
	g.mu.Unlock()
	g.notify(key)
}

func (g *healthyGuests) Result(key types.NamespacedName, uid types.UID) (probe.Result, bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if result := g.results[key]; result.UID == uid {
		return result, true
	}
	return probe.Result{}, false
}

func (g *healthyGuests) Forget(key types.NamespacedName) {
	g.mu.Lock()
	defer g.mu.Unlock()
	delete(g.results, key)
}
