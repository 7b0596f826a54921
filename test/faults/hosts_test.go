package faults_test

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/http"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/controller/hostclient"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

var addresses = []string{"192.0.2.1", "192.0.2.2", "192.0.2.3"}

// phases counts Hosts.
type phases = map[v1alpha1.HostPhase]int32

// hostLease goes from a new inventory to a bound lease.
var hostLease = scenario{
	name:  "host lease",
	begin: func(w *world) { w.inventory(2); w.hostPool(1); w.lease(job, nil) },
	missing: func(ctx context.Context, w *world) string {
		return cmp.Or(w.lacksPhase(ctx, job, v1alpha1.LeaseBound), w.lacksHosts(ctx, phases{v1alpha1.HostInUse: 2}, 2))
	},
}

// hostRelease passes the same hosts from one lease to the next.
var hostRelease = scenario{
	name:    "host release",
	prepare: hostsLeased,
	begin:   func(w *world) { w.release(job); w.lease("next", nil) },
	missing: func(ctx context.Context, w *world) string {
		return cmp.Or(w.lacksPhase(ctx, "next", v1alpha1.LeaseBound), w.lacksHosts(ctx, phases{v1alpha1.HostInUse: 2}, 4))
	},
}

// hostContention has two instances that each want two of three hosts.
var hostContention = scenario{
	name:    "host contention",
	prepare: func(w *world) { w.checkedInventory(3) },
	begin:   func(w *world) { w.hostPool(2); w.patchPool(`{"spec":{"warmSpares":2}}`) },
	missing: func(ctx context.Context, w *world) string {
		return cmp.Or(w.lacksInstances(ctx, 2), w.lacksHosts(ctx, phases{v1alpha1.HostInUse: 2, v1alpha1.HostAvailable: 1}, 2))
	},
}

// hostFailedReset keeps the next lease waiting, because one of two hosts is dirty.
var hostFailedReset = scenario{
	name:    "host failed reset",
	prepare: hostsLeased,
	begin: func(w *world) {
		w.lab.Change(addresses[0], func(m *broker.Machine) { m.Leftover = "unit tenant.service" })
		w.release(job)
		w.lease("next", nil)
	},
	missing: func(ctx context.Context, w *world) string {
		return cmp.Or(w.lacksEnd(ctx, v1alpha1.ReasonReleased), w.lacksHosts(ctx, phases{v1alpha1.HostQuarantined: 1, v1alpha1.HostAvailable: 1}, 2))
	},
}

// TestEveryWriteOfAHostFails fails each write for the second of two hosts, which
// leaves the set half done. The sample has one way for each write.
func TestEveryWriteOfAHostFails(t *testing.T) {
	t.Parallel()
	failEach(t, 2, []write{
		{"reserve", hostContention, specPatch(`"consumerRef":{`)},
		{"reset run", hostFailedReset, writeOf("/pipelineruns", "-reset-")},
		{"claim", hostContention, specPatch(`"claim":{`)},
		{"end of reset", hostRelease, specPatch(`"claim":null`)},
		{"release", hostRelease, specPatch(`"consumerRef":null`)},
	})
}

// hostPivot goes from a new inventory to a leased cluster whose bootstrap host is free again.
var hostPivot = scenario{
	name: "host pivot",
	begin: func(w *world) {
		w.inventory(3)
		_, err := w.pools.Create(w.t.Context(), &v1alpha1.ClusterPool{ObjectMeta: metav1.ObjectMeta{Name: poolName}, Spec: broker.PivotPool(2)}, metav1.CreateOptions{})
		w.must(err)
		w.lease(job, nil)
	},
	missing: func(ctx context.Context, w *world) string {
		return cmp.Or(w.lacksPhase(ctx, job, v1alpha1.LeaseBound), w.lacksHosts(ctx, phases{v1alpha1.HostInUse: 2, v1alpha1.HostAvailable: 1}, 3))
	},
}

// TestEveryWriteOfAPivotFails has one way for each write in the sample.
func TestEveryWriteOfAPivotFails(t *testing.T) {
	t.Parallel()
	failEach(t, 1, []write{
		{"record the release", hostPivot, writeOf("/clusterinstances/", `"releasedHost"`)},
		{"release", hostPivot, writeOf("/hosts/", `"consumerRef":null`)},
		{"confirm the drain", hostPivot, writeOf("/configmaps/", `"drained"`)},
		{"complete", hostPivot, writeOf("/clusterinstances/", `"stage":"Complete"`)},
		{"move the endpoint", hostPivot, writeOf("/endpointslices/", "")},
	})
}

func specPatch(content string) func(*http.Request) bool {
	return func(r *http.Request) bool { return r.Method == http.MethodPatch && writeOf("/hosts/", content)(r) }
}

func hostsLeased(w *world) {
	hostLease.begin(w)
	w.bound(job)
}

func (w *world) hostAPI() hostclient.API { return hostclient.NewAPI(w.server.Guest) }

func (w *world) inventory(hosts int) {
	w.t.Helper()
	w.lab = broker.NewLab(w.t)
	w.tekton.UseLab(w.lab)
	_, err := w.server.Kube.CoreV1().Secrets(w.namespace).Create(w.t.Context(), broker.NewCredentials(broker.CredentialsName), metav1.CreateOptions{})
	w.must(err)
	_, err = w.hostAPI().Inventories(w.namespace).Create(w.t.Context(), broker.NewInventory(addresses[:hosts]...), metav1.CreateOptions{})
	w.must(err)
}

func (w *world) checkedInventory(hosts int32) {
	w.t.Helper()
	w.inventory(int(hosts))
	w.eventually("the checks", func(ctx context.Context) string { return w.lacksHosts(ctx, phases{v1alpha1.HostAvailable: hosts}, 0) })
}

// hostPool creates a pool of clusters with two hosts.
func (w *world) hostPool(maxSize int32) {
	w.t.Helper()
	_, err := w.pools.Create(w.t.Context(), &v1alpha1.ClusterPool{ObjectMeta: metav1.ObjectMeta{Name: poolName}, Spec: broker.HostPool(maxSize, 2)}, metav1.CreateOptions{})
	w.must(err)
}

// lacksHosts compares the Hosts' phases, and how often machines were installed in total.
func (w *world) lacksHosts(ctx context.Context, want phases, wantInstalls int) string {
	list, err := w.hostAPI().Hosts(w.namespace).List(ctx, metav1.ListOptions{})
	if err != nil {
		return err.Error()
	}
	got, installs := phases{}, 0
	for _, h := range list.Items {
		got[h.Status.Phase]++
		installs += w.lab.Machine(h.Spec.Address).Installs
	}
	if !maps.Equal(got, want) || installs != wantInstalls {
		return fmt.Sprintf("hosts are %v after %d installs, want %v after %d", got, installs, want, wantInstalls)
	}
	return ""
}
