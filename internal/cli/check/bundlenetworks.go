package check

import (
	"context"
	"fmt"
	"net/netip"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"opdev.io/guestcluster/internal/base/crcbundle"
	"opdev.io/guestcluster/internal/base/hostedcluster"
	"opdev.io/guestcluster/internal/cli/kubeapi"
)

// bundleNetworks compares OpenShift's networks with those that are fixed in a bundle.
// Plain Kubernetes has no object that describes its networks, so it gets no result.
func (c *checker) bundleNetworks(ctx context.Context) {
	const name = "Bundle networks"
	if apierrors.IsNotFound(c.served(ctx, hostedcluster.NetworkConfigs)) {
		return
	}
	management, err := kubeapi.Get[hostedcluster.NetworkConfig](ctx, c.client, hostedcluster.NetworkConfigs, "", "cluster")
	if c.unknown(name, err) || err != nil {
		return
	}
	conflicts := bundleConflicts(management)
	for _, conflict := range conflicts {
		c.add(conflict.Status, name, conflict.Message, "")
	}
	if len(conflicts) == 0 {
		c.add(Pass, name, "", "")
	}
}

// bundleConflicts returns the ways in which the networks of a management cluster do not suit a bundle.
func bundleConflicts(management *hostedcluster.NetworkConfig) (conflicts []Result) {
	for _, cidr := range management.Pods() {
		conflicts = append(conflicts, bundleOverlaps("pod", cidr)...)
	}
	for _, cidr := range management.Spec.Services {
		conflicts = append(conflicts, bundleOverlaps("Service", cidr)...)
	}
	mtu := management.Status.PodMTU
	if mtu > 0 && mtu < crcbundle.MTU {
		conflicts = append(conflicts, Result{Status: Note, Message: fmt.Sprintf(
			"this cluster's pods have an MTU of %d and a guest's pods have %d, so connections of a guest can stall",
			mtu, crcbundle.MTU)})
	}
	return conflicts
}

// bundleOverlaps compares one pod or Service network with a guest's. An invalid CIDR overlaps nothing.
// A wider pod network is no failure, because few of its pods get an address that the guest has too.
func bundleOverlaps(kind, cidr string) (overlaps []Result) {
	network, _ := netip.ParsePrefix(cidr)
	for _, guest := range []struct {
		kind    string
		network netip.Prefix
	}{{"pod", crcbundle.PodNetwork}, {"Service", crcbundle.ServiceNetwork}, {"node", crcbundle.NodeNetwork}} {
		if !network.Overlaps(guest.network) {
			continue
		}
		ours := fmt.Sprintf("this cluster's %s network %s", kind, cidr)
		theirs := fmt.Sprintf("a guest's %s network %s", guest.kind, guest.network)
		podsInside := kind == "pod" && network.Bits() >= guest.network.Bits()
		if podsInside && guest.kind != "node" {
			return []Result{{Status: Fail, Message: ours + " lies inside " + theirs +
				", as on OpenShift Local, so a guest cannot answer those pods; type crc needs another management cluster"}}
		}
		overlaps = append(overlaps, Result{Status: Note,
			Message: ours + " overlaps " + theirs + ", so a guest cannot reach or answer the addresses that are in both"})
	}
	return overlaps
}
