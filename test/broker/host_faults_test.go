package broker_test

import (
	"cmp"
	"context"
	"fmt"
	"maps"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

// phases counts Hosts.
type phases = map[v1alpha1.HostPhase]int32

func twoHostsLeased(w *hostWorld) { w.leased(controlPlanes[:2]...) }

var hostStories = []story[*hostWorld]{
	{
		name:  "host lease",
		begin: func(w *hostWorld) { w.request(controlPlanes[:2]...) },
		missing: func(ctx context.Context, w *hostWorld) string {
			return cmp.Or(w.lacksPhase(ctx, job, v1alpha1.LeaseBound), w.lacksHosts(ctx, phases{v1alpha1.HostInUse: 2}, 2))
		},
	},
	{
		name:    "host release", // the same hosts pass from one lease to the next
		prepare: twoHostsLeased,
		begin:   func(w *hostWorld) { w.release(job); w.lease("next", nil) },
		missing: func(ctx context.Context, w *hostWorld) string {
			return cmp.Or(w.lacksPhase(ctx, "next", v1alpha1.LeaseBound), w.lacksHosts(ctx, phases{v1alpha1.HostInUse: 2}, 4))
		},
	},
	{
		name:    "host contention", // two instances each want two of three hosts
		prepare: func(w *hostWorld) { w.checkedInventory(controlPlanes...) },
		begin:   func(w *hostWorld) { w.hostPool(2, 2); w.editPool(poolName, `{"spec":{"warmSpares":2}}`) },
		missing: func(ctx context.Context, w *hostWorld) string {
			return cmp.Or(w.lacksTotal(ctx, 2), w.lacksHosts(ctx, phases{v1alpha1.HostInUse: 2, v1alpha1.HostAvailable: 1}, 2))
		},
	},
	{
		name:    "host failed reset", // the next lease keeps waiting
		prepare: twoHostsLeased,
		begin: func(w *hostWorld) {
			w.lab.Change(controlPlanes[0], func(m *broker.Machine) { m.Leftover = "unit tenant.service" })
			w.release(job)
			w.lease("next", nil)
		},
		missing: func(ctx context.Context, w *hostWorld) string {
			return cmp.Or(w.lacksEnd(ctx, v1alpha1.ReasonReleased), w.lacksHosts(ctx, phases{v1alpha1.HostQuarantined: 1, v1alpha1.HostAvailable: 1}, 2))
		},
	},
	{
		name: "host pivot", // the bootstrap host is free again in the end
		begin: func(w *hostWorld) {
			w.inventory(controlPlanes...)
			w.pool(func(s *v1alpha1.ClusterPoolSpec) { *s = broker.PivotPool(2) })
			w.lease(job, nil)
		},
		missing: func(ctx context.Context, w *hostWorld) string {
			return cmp.Or(w.lacksPhase(ctx, job, v1alpha1.LeaseBound), w.lacksHosts(ctx, phases{v1alpha1.HostInUse: 2, v1alpha1.HostAvailable: 1}, 3))
		},
	},
}

func (w *hostWorld) checkedInventory(addresses ...string) {
	w.t.Helper()
	w.inventory(addresses...)
	for _, address := range addresses {
		w.free(address)
	}
}

// lacksHosts compares the Hosts' phases, and how often machines were installed in total.
func (w *hostWorld) lacksHosts(ctx context.Context, want phases, wantInstalls int) string {
	list, err := w.hosts.List(ctx, metav1.ListOptions{})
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
