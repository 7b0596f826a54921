package plan

import (
	"fmt"
	"slices"
	"strings"

	"opdev.io/guestcluster/internal/host/hostfit"
	"opdev.io/guestcluster/internal/host/kubeadm"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// maxUnsuitableText leaves room for the rest of a condition's message.
const maxUnsuitableText = 550

// defaultNeeds are those of a cluster with one worker and no other settings.
var defaultNeeds = kubeadm.HostNeeds(&v1alpha1.HostTemplate{Workers: &v1alpha1.HostGroup{}})

// Limits returns a warning if a pool with default settings could not give the host every role, or "".
func (f HostFacts) Limits() string {
	var roles []string
	facts := lastingFacts(f.Host)
	for _, role := range []v1alpha1.HostRole{v1alpha1.HostRoleControlPlane, v1alpha1.HostRoleWorker} {
		if len(defaultNeeds[role].Lacks(facts)) > 0 {
			roles = append(roles, string(role))
		}
	}
	if len(roles) == 0 {
		return ""
	}
	// Apart from its ports, a worker needs nothing that a control plane does not.
	both := defaultNeeds[v1alpha1.HostRoleControlPlane]
	both.Ports = slices.Concat(both.Ports, defaultNeeds[v1alpha1.HostRoleWorker].Ports)
	return fmt.Sprintf("a pool with workers and default settings cannot use the host as %s: %s", strings.Join(roles, " or "), strings.Join(both.Lacks(facts), "; "))
}

func (n *hostNeed) require(needs hostfit.Needs) { n.needs, n.needsKey = needs, fmt.Sprint(needs) }

func (n hostNeed) lacks(h *v1alpha1.Host) []string { return n.needs.Lacks(lastingFacts(h)) }

// lastingFacts returns nil for an occupied host: the networks, rules and files of its occupant go with it.
func lastingFacts(h *v1alpha1.Host) *v1alpha1.HostNodeInfo {
	if check := h.Status.LastCheck; check != nil && check.Problem != nil && check.Problem.Reason == v1alpha1.ReasonHostOccupied {
		return nil
	}
	return h.Status.NodeInfo
}

// unsuitable says what the selected hosts lack, for as many as fit into a message. It starts with
// the role that has the fewest hosts to spare, and leaves out hosts that report a problem themselves.
func (r *hostRequest) unsuitable(hosts []*v1alpha1.Host) string {
	hosts = slices.SortedFunc(slices.Values(hosts), byHostName)
	hosts = slices.DeleteFunc(hosts, needsAdministrator)
	spare := func(n hostNeed) int { return len(newHostSupply(hosts).candidatesFor(n)) - n.count }
	var named []string
	length, others := 0, map[*v1alpha1.Host]bool{}
	for _, need := range slices.SortedStableFunc(slices.Values(r.needs), func(a, b hostNeed) int { return spare(a) - spare(b) }) {
		for _, h := range hosts {
			if _, seen := others[h]; seen || !need.selects(h) || need.matches(h) {
				continue
			}
			text := fmt.Sprintf("Host %s cannot be %s: %s", h.Name, need.role, strings.Join(need.lacks(h), "; "))
			length += len(text)
			if others[h] = len(named) > 0 && length > maxUnsuitableText; !others[h] {
				named = append(named, text)
			}
		}
	}
	if more := len(others) - len(named); more > 0 {
		named = append(named, fmt.Sprintf("other unsuitable Hosts: %d", more))
	}
	return strings.Join(named, "; ")
}
