package plan

import (
	"cmp"
	"net/netip"
	"slices"

	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// HostAPIServer is a host that runs, or will run, an API server.
type HostAPIServer struct {
	Name, Address string
	Bootstrap     bool
}

// HostEndpointFacts is what the addresses behind an instance's endpoint are chosen from.
type HostEndpointFacts struct {
	// Servers begins with the one that starts first.
	Servers     []HostAPIServer
	Progress    hostjob.Progress
	Provisioned bool
	// Ready has the results of /readyz by address. It lacks those that have none yet.
	Ready map[string]bool
	// Listed are the addresses in the EndpointSlice.
	Listed []string
}

// Drained says whether the bootstrap host must get no traffic.
func (f HostEndpointFacts) Drained() bool {
	return f.Provisioned || f.Progress.Reached(v1alpha1.HostStageDrainingBootstrapHost)
}

// Addresses returns the ready servers. If there is none, the controller itself may be
// cut off, so it returns all that have started and leaves the choice to the router.
func (f HostEndpointFacts) Addresses() []string {
	var ready, started, all []string
	for n, s := range f.Servers {
		if s.Bootstrap && f.Drained() {
			continue
		}
		all = append(all, s.Address)
		if n == 0 || f.Provisioned || slices.Contains(f.Progress.Serving, s.Name) {
			started = append(started, s.Address)
		}
		if passed, probed := f.Ready[s.Address]; passed || (!probed && slices.Contains(f.Listed, s.Address)) {
			ready = append(ready, s.Address)
		}
	}
	switch {
	case len(ready) > 0:
		return ready
	case len(started) > 0:
		return started
	}
	return all
}

// Unready names the servers that Addresses omits.
func (f HostEndpointFacts) Unready() (names []string) {
	addresses := f.Addresses()
	for _, s := range f.Servers {
		if !slices.Contains(addresses, s.Address) {
			names = append(names, s.Name)
		}
	}
	return names
}

// HostAPIAddress prefers the SSH address, which the management cluster is known to reach.
func HostAPIAddress(inventory *v1alpha1.HostInventory, h *v1alpha1.Host) string {
	if ip, err := netip.ParseAddr(h.Spec.Address); err == nil && ip.Is4() && ip.IsGlobalUnicast() && inventory.Spec.Bastion == nil {
		return h.Spec.Address
	}
	return cmp.Or(h.Status.NodeInfo, &v1alpha1.HostNodeInfo{}).InternalIP
}
