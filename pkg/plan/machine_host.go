package plan

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"

	"opdev.io/guestcluster/internal/base/clusterapi"
	"opdev.io/guestcluster/internal/host/hostfit"
	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	infrav1 "opdev.io/guestcluster/pkg/apis/infrastructure/v1alpha1"
)

// MachineInventory names the inventory that a machine has asked for a host; empty before that.
func MachineInventory(m *infrav1.SSHMachine) string {
	return cmp.Or(m.Status.HostRequest, &infrav1.HostRequest{}).InventoryRef.Name
}

// MachineWantsHost says whether a host may be allocated to a machine. The reason
// WaitingForHosts means that its bootstrap data and its namespace were accepted.
func MachineWantsHost(m *infrav1.SSHMachine) bool {
	ready := meta.FindStatusCondition(m.Status.Conditions, v1alpha1.ConditionReady)
	return m.Status.HostRequest != nil && m.Status.HostRef == nil && m.Spec.ProviderID == "" &&
		m.DeletionTimestamp == nil && slices.Contains(m.Finalizers, infrav1.MachineFinalizer) &&
		ready != nil && ready.Reason == string(v1alpha1.ReasonWaitingForHosts) && !meta.IsStatusConditionTrue(m.Status.Conditions, infrav1.ConditionPaused)
}

// HostRequest validates and returns what the machine needs from its inventory.
func (f MachineFacts) HostRequest(inventory *v1alpha1.HostInventory) (*infrav1.HostRequest, error) {
	request := &infrav1.HostRequest{
		InventoryRef: v1alpha1.LocalReference{Name: inventory.Name}, Role: v1alpha1.HostRoleWorker, FailureDomain: f.Owner.Spec.FailureDomain,
		KubernetesVersion: HostVersion(&v1alpha1.HostTemplate{KubernetesVersion: f.Owner.Spec.Version}, inventory),
	}
	if f.Owner.IsControlPlane() {
		request.Role = v1alpha1.HostRoleControlPlane
	}
	request = cmp.Or(f.Machine.Status.HostRequest, request)
	switch version := string(request.KubernetesVersion); {
	case version == "":
		return nil, fmt.Errorf("no Kubernetes version: set spec.version of the Machine, or spec.kubernetesVersion of HostInventory %s", inventory.Name)
	case strings.Contains(version, "+") || strings.Count(version, "-") > 1 || len(version) > 40:
		return nil, fmt.Errorf("spec.version %s of the Machine is not an upstream release: use one such as v1.36.3", version)
	}
	if _, err := machineRequest(f.Machine, request); err != nil {
		return nil, fmt.Errorf("spec.hostSelector is invalid: %w", err)
	}
	return request, nil
}

func machineRequest(m *infrav1.SSHMachine, want *infrav1.HostRequest) (*hostRequest, error) {
	r := &hostRequest{consumer: v1alpha1.HostConsumer{Kind: infrav1.MachineKind, Name: m.Name, UID: m.UID}, since: m.CreationTimestamp.Time}
	r.cluster, r.owner = m.Labels[clusterapi.ClusterNameLabel], machineOwner(m)
	err := r.add(want.Role, &v1alpha1.HostGroup{HostSelector: m.Spec.HostSelector}, string(want.KubernetesVersion))
	if err == nil && want.Requirements != nil {
		r.needs[0].require(hostfit.Needs{HostRequirements: *want.Requirements})
	}
	if err == nil && want.FailureDomain != "" {
		r.needs[0].zone = &want.FailureDomain
		r.priority++ // as for one more label
	}
	return r, err
}

// MachineWaiting says which host a machine with a request waits for.
func MachineWaiting(m *infrav1.SSHMachine, inventory *v1alpha1.HostInventory, hosts []*v1alpha1.Host) string {
	for _, h := range hosts {
		if ref := h.Spec.ConsumerRef; ref != nil && ref.UID == m.UID && !inventory.Spec.Paused {
			return "reserved Host " + h.Name
		}
	}
	request, err := machineRequest(m, m.Status.HostRequest)
	if err != nil {
		return err.Error()
	}
	return request.waiting(m.Namespace, inventory, hosts, "spec.hostSelector")
}

// MachineHost returns the Host that is claimed for a machine, or nil.
func MachineHost(m *infrav1.SSHMachine, hosts ...*v1alpha1.Host) *v1alpha1.Host {
	for _, h := range hosts {
		if ref := h.Spec.ConsumerRef; ref != nil && ref.UID == m.ConsumerUID() && h.Spec.Claim != nil {
			return h
		}
	}
	return nil
}

// WithHost returns a machine's status with the name, zone and addresses of its host.
func WithHost(status infrav1.SSHMachineStatus, h *v1alpha1.Host) infrav1.SSHMachineStatus {
	status.HostRef, status.FailureDomain, status.Addresses = &v1alpha1.HostReference{Name: h.Name, UID: h.UID}, hostZone(h), nil
	info := cmp.Or(h.Status.NodeInfo, &v1alpha1.HostNodeInfo{})
	ssh := infrav1.MachineAddress{Type: "InternalDNS", Address: h.Spec.Address}
	if _, err := netip.ParseAddr(ssh.Address); err == nil {
		ssh.Type = "InternalIP"
	}
	for _, address := range []infrav1.MachineAddress{{Type: "InternalIP", Address: info.InternalIP}, ssh, {Type: "Hostname", Address: info.Hostname}} {
		if address.Address != "" && !slices.Contains(status.Addresses, address) {
			status.Addresses = append(status.Addresses, address)
		}
	}
	return status
}

// Predecessor names another Machine of the cluster that ran on the host, or none. Cluster API
// deletes a Machine's Node last and by name, so it would delete the Node of this machine.
func (f MachineFacts) Predecessor(machines []*clusterapi.Machine) (name string) {
	id := f.Host.Spec.MachineID
	hostname, short := nodeNames(f.Host)
	for _, other := range machines {
		// A Machine that was never provisioned has only the name of its Node, from the start of its deletion.
		node := other.Status.NodeRef.Name
		sameName := node != "" && other.Spec.ProviderID == "" && slices.Contains([]string{hostname, short, f.Host.Name}, node)
		sameHost := sameName || other.Status.NodeInfo.MachineID == id || other.Spec.ProviderID == hostjob.ProviderID(id)
		if sameHost && other.UID != f.Owner.UID && other.Spec.ClusterName == f.Cluster.Name {
			name = max(name, other.Name)
		}
	}
	return name
}

// nodeNames returns the names that a host's Node can get from its hostname.
// Node names are in lower case, and the variable local_hostname ends at the first dot.
func nodeNames(h *v1alpha1.Host) (full, short string) {
	// A restored Host has only the label until its next reset.
	labelled := &v1alpha1.HostNodeInfo{Hostname: h.Labels[guestcluster.GroupName+"/hostname"]}
	full = strings.ToLower(cmp.Or(h.Status.NodeInfo, labelled).Hostname)
	short, _, _ = strings.Cut(full, ".")
	return full, short
}

// SharesNodeName says whether another Host could get the same Node name from its hostname.
func SharesNodeName(h *v1alpha1.Host, hosts []*v1alpha1.Host) bool {
	_, name := nodeNames(h)
	return name != "" && slices.ContainsFunc(hosts, func(other *v1alpha1.Host) bool {
		_, short := nodeNames(other)
		return other.UID != h.UID && short == name
	})
}

// LeavesNode says whether a Node of the released host is this machine's to delete. Cluster API
// deletes the Node that its Machine knows, and the host's next machine one in its own cluster.
func (f MachineFacts) LeavesNode(h *v1alpha1.Host, machines []*infrav1.SSHMachine) bool {
	if f.Owner.Status.NodeInfo.MachineID != "" || f.Cluster.DeletionTimestamp != nil {
		return false
	}
	next := h.Spec.ConsumerRef
	claimedByMachine := next != nil && next.Kind == infrav1.MachineKind && h.Spec.Claim != nil
	if !claimedByMachine || h.Spec.Claim.ConsumerUID == f.Machine.ConsumerUID() {
		return true
	}
	return slices.ContainsFunc(machines, func(m *infrav1.SSHMachine) bool {
		cluster := m.Labels[clusterapi.ClusterNameLabel]
		return m.UID == next.UID && cluster != "" && cluster != f.Cluster.Name
	})
}

// ControlPlaneMachine is a control-plane SSHMachine that has a host.
type ControlPlaneMachine struct {
	Machine *infrav1.SSHMachine
	Address string
	// Leaving is true while the SSHMachine or its Machine is being deleted.
	Leaving bool
}

// MachineEndpoints lists the API servers behind an SSHCluster's Route. The first counts
// as started before it is provisioned, because kubeadm init goes through the endpoint.
func MachineEndpoints(machines []ControlPlaneMachine) (facts HostEndpointFacts) {
	replaced := slices.ContainsFunc(machines, func(m ControlPlaneMachine) bool { return !m.Leaving && m.Machine.Status.Initialization.Provisioned })
	rank := func(m ControlPlaneMachine) int {
		switch {
		case m.Machine.Status.Initialization.Provisioned:
			return 0
		case m.Leaving:
			return 2
		}
		return 1
	}
	for _, m := range slices.SortedFunc(slices.Values(machines), func(a, b ControlPlaneMachine) int {
		return cmp.Or(rank(a)-rank(b), a.Machine.CreationTimestamp.Compare(b.Machine.CreationTimestamp.Time), cmp.Compare(a.Machine.Name, b.Machine.Name))
	}) {
		if m.Leaving && replaced {
			continue
		}
		facts.Servers = append(facts.Servers, HostAPIServer{Name: m.Machine.Name, Address: m.Address})
		if m.Machine.Status.Initialization.Provisioned {
			facts.Progress.Serving = append(facts.Progress.Serving, m.Machine.Name)
		}
	}
	return facts
}
