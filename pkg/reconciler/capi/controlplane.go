package capi

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	typedcorev1 "k8s.io/client-go/kubernetes/typed/core/v1"

	"opdev.io/guestcluster/internal/base/clusterapi"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	infrav1 "opdev.io/guestcluster/pkg/apis/infrastructure/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
)

// identifyControlPlane gives a joining control plane the providerID of its Node, even if its bootstrap fails.
// KubeadmControlPlane needs that to remove the machine's etcd member. It returns when to look again.
func (r *clusterAPI) identifyControlPlane(ctx context.Context, f plan.MachineFacts) time.Duration {
	m := f.Machine
	active := f.Host != nil && f.Cluster != nil && !f.Paused()
	if !active || f.Host.Spec.ConsumerRef.Role != v1alpha1.HostRoleControlPlane {
		return 0
	}
	joining := m.Status.Run != nil && m.Status.Run.UID != "" && f.Cluster.Status.Initialization.ControlPlaneInitialized
	if !joining || m.Spec.ProviderID != "" {
		return 0
	}
	// An error must not hide the state of the bootstrap. Without the providerID, the reset removes the member.
	_ = r.withNodes(ctx, f, f.Host, func(client typedcorev1.CoreV1Interface, found, others []corev1.Node) error {
		return r.copyProviderID(ctx, f, client, found, others)
	})
	return plan.NodePollInterval(m, r.Clock.Now())
}

// placedControlPlanes returns the control planes that have a host.
func placedControlPlanes(machines []*infrav1.SSHMachine) []*infrav1.SSHMachine {
	return slices.DeleteFunc(slices.Clone(machines), func(m *infrav1.SSHMachine) bool {
		return m.Status.HostRef == nil || m.Status.HostRequest == nil || m.Status.HostRequest.Role != v1alpha1.HostRoleControlPlane
	})
}

func hasAddress(addresses []infrav1.MachineAddress, host string) bool {
	return slices.ContainsFunc(addresses, func(a infrav1.MachineAddress) bool { return strings.EqualFold(a.Address, host) })
}

// endpointRefusal stops a second control plane if the endpoint is the first one's address. The rollout would go on
// to reset that host, and no kubeconfig or kubelet could reach the cluster again.
func endpointRefusal(c *clusterapi.Cluster, machines []*infrav1.SSHMachine) error {
	placed, endpoint := placedControlPlanes(machines), c.Spec.ControlPlaneEndpoint.Host
	if len(placed) != 1 || !hasAddress(placed[0].Status.Addresses, endpoint) {
		return nil
	}
	return kit.Waitf(infrav1.ReasonEndpointOnHost, "the endpoint %s of Cluster %s is the address of Host %s, which has its only "+
		"control plane; replacing that one would cut the cluster off, so it gets no other: undo the change to the control plane "+
		"and delete this Machine, or create the Cluster again with a virtual IP or a load balancer",
		endpoint, c.Name, placed[0].Status.HostRef.Name)
}

// candidateHosts returns the Hosts of the inventories that a Cluster uses.
func (r *clusterAPI) candidateHosts(c *infrav1.SSHCluster, cluster *clusterapi.Cluster) (hosts []*v1alpha1.Host) {
	inventories := []string{cmp.Or(c.Spec.InventoryRef, &v1alpha1.LocalReference{}).Name}
	for _, m := range r.CAPI.MachinesOf(c.Namespace, cluster.Name) {
		inventories = append(inventories, plan.MachineInventory(m))
	}
	slices.Sort(inventories)
	for _, name := range slices.Compact(inventories) {
		hosts = append(hosts, r.Hosts.HostsOf(c.Namespace, name)...)
	}
	return hosts
}

// endpointWarning names the Host whose address is an SSHCluster's endpoint. It is empty if there is none.
func endpointWarning(c *infrav1.SSHCluster, hosts []*v1alpha1.Host) string {
	endpoint := cmp.Or(c.Spec.ControlPlaneEndpoint, &infrav1.APIEndpoint{}).Host
	name := ""
	for _, h := range hosts {
		if hasAddress(plan.WithHost(infrav1.SSHMachineStatus{}, h).Addresses, endpoint) {
			name = max(name, h.Name)
		}
	}
	if name == "" {
		return ""
	}
	return fmt.Sprintf("the endpoint %s is the address of Host %s, so the cluster is cut off when that host is reset or down, "+
		"and its control plane cannot be upgraded: create the Cluster with a virtual IP or a load balancer", endpoint, name)
}

// surgeAdvice is for a control plane that waits for a host although its Cluster has all its replicas.
func surgeAdvice(m *infrav1.SSHMachine, c *clusterapi.Cluster, machines []*infrav1.SSHMachine) string {
	desired := c.Status.ControlPlane.DesiredReplicas
	surplus := desired > 0 && len(placedControlPlanes(machines)) >= desired
	if !surplus || m.Status.HostRequest.Role != v1alpha1.HostRoleControlPlane {
		return ""
	}
	return "; to roll out without a further host, give the control plane at least three replicas and maxSurge 0, " +
		"and then delete this Machine"
}
