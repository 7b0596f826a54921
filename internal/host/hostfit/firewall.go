package hostfit

import (
	"fmt"
	"slices"
	"strings"

	"opdev.io/guestcluster/internal/host/podnetwork"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// The traffic that a role can need, as BlockedTraffic names it.
const (
	APIServer  = "6443/tcp"
	Kubelet    = "10250/tcp"
	EtcdClient = "2379/tcp"
	EtcdPeer   = "2380/tcp"
	Forward    = "forward"
)

// VXLAN is the traffic of the built-in pod network's tunnels.
var VXLAN = fmt.Sprintf("%d/udp", podnetwork.Port)

// Traffic lists all that a check compares with a host's firewall.
var Traffic = []string{APIServer, Kubelet, EtcdClient, EtcdPeer, VXLAN, Forward}

func blocked(needed []string, network *v1alpha1.HostNetwork) string {
	var traffic, firewalls []string
	remedy := "allow that"
	for _, b := range network.Blocked {
		if !slices.Contains(needed, b.Traffic) {
			// Whether the built-in network needs its tunnel is known only once the hosts are chosen.
			if b.Traffic == VXLAN && slices.Contains(needed, Forward) {
				remedy += ", and " + VXLAN + " if the cluster's hosts are in several subnets"
			}
			continue
		}
		if b.Traffic == Forward {
			b.Traffic = "the forwarding of pod traffic"
		}
		traffic, firewalls = append(traffic, b.Traffic), append(firewalls, b.Firewall)
	}
	if len(traffic) == 0 {
		return ""
	}
	slices.Sort(firewalls)
	return fmt.Sprintf("its firewall (%s) blocks %s: %s", strings.Join(slices.Compact(firewalls), ", "), strings.Join(traffic, ", "), remedy)
}
