package formcluster

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"time"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/utils/ptr"

	"opdev.io/guestcluster/internal/bootstrap"
	"opdev.io/guestcluster/internal/host/kubeadm"
	"opdev.io/guestcluster/internal/host/podnetwork"
	"opdev.io/guestcluster/pkg/steps/step"
)

const (
	// serviceWait is short, because a query that precedes kube-proxy's rules is lost.
	serviceWait = 500 * time.Millisecond
	// podWait is long, so that a busy pod is not taken for a network that drops packets.
	podWait = 3 * time.Second
)

var errDropped = errors.New("pod traffic between hosts is dropped")

// dnsEnv returns the variables, as items of a JSON list, that lead CoreDNS straight to the API server in a node pod.
// CoreDNS starts with kube-proxy, and backs off for seconds if it asks the Service before that has rules.
// Hosts keep the Service, because they may have several API servers.
func dnsEnv(controlPlane *node) string {
	if controlPlane.pod == "" {
		return ""
	}
	const env = `{"name": "KUBERNETES_SERVICE_HOST", "value": %q}, {"name": "KUBERNETES_SERVICE_PORT", "value": "%d"}`
	return fmt.Sprintf(env, controlPlane.facts.InternalIP, kubeadm.APIPort)
}

// waitForDNS queries the DNS Service from a host, which also tests its kube-proxy and its routes to pods.
func (p *provisioner) waitForDNS(ctx context.Context, n *node) error {
	needed := []podGroup{dnsPods, proxyPod(n.Name)}
	if !p.cluster.Bridge { // another pod network may replace kube-proxy
		needed = []podGroup{dnsPods, networkPods}
	}
	dropped := p.newStreak()
	return p.pollForPods(ctx, needed, func(ctx context.Context) error {
		service, err := bootstrap.Read[corev1.Service](ctx, p.api.get("/api/v1/namespaces/kube-system/services/kube-dns"))
		if err != nil {
			return err
		}
		record := dnsRecord{name: "kube-dns.kube-system.svc." + p.cluster.DNSDomain + "."}
		if record.address, _ = netip.ParseAddr(service.Spec.ClusterIP); !record.address.Is4() {
			return step.UserError("the Service kube-system/kube-dns has no IPv4 cluster IP; correct it in the manifests")
		}
		reply, err := record.ask(ctx, n.shell, netip.AddrPortFrom(record.address, 53), serviceWait)
		if err != nil {
			return err
		}
		if err := dropped.judge(p.checkPodTraffic(ctx, n, record), errDropped); err != nil {
			return err
		}
		if err := record.check(reply); err != nil {
			return fmt.Errorf("query cluster DNS at %s from %s: %w", record.address, n.Name, err)
		}
		return nil
	})
}

// checkPodTraffic queries a ready DNS pod on another node, because the Service may have chosen one on this node.
func (p *provisioner) checkPodTraffic(ctx context.Context, n *node, record dnsRecord) error {
	if !p.cluster.Bridge || len(p.nodes) == 1 {
		return nil
	}
	endpoints, err := bootstrap.Read[discoveryv1.EndpointSliceList](ctx,
		p.api.get("/apis/discovery.k8s.io/v1/namespaces/kube-system/endpointslices").Param("labelSelector", discoveryv1.LabelServiceName+"=kube-dns"))
	pod, other := remotePod(endpoints.Items, n.Name, p.cluster.PodCIDR)
	if err != nil || other == "" {
		return err
	}
	if reply, err := record.ask(ctx, n.shell, pod, podWait); err != nil || reply != "" {
		return err
	}
	// The pods of a host that is down count as ready for a while.
	if err := p.probeKubelet(ctx, other); err != nil {
		return err
	}
	remedy := "if the network checks source and destination addresses, as clouds do, set template.host.cni to VXLAN; otherwise let the hosts' firewalls forward podCIDR"
	if n.pod != "" {
		remedy = fmt.Sprintf("let the management cluster's network pass UDP port %d between the node pods", podnetwork.Port)
	} else if p.tunnelMTU > 0 {
		remedy = fmt.Sprintf("allow UDP port %d between the hosts for VXLAN, and let their firewalls forward podCIDR", podnetwork.Port)
	}
	return fmt.Errorf("%w: the ready DNS pod at %s on host %s does not answer; %s", errDropped, pod.Addr(), other, remedy)
}

// remotePod returns the UDP address and the node of a ready endpoint in the pod network on another node, if there is one.
func remotePod(slices []discoveryv1.EndpointSlice, self string, podCIDR netip.Prefix) (netip.AddrPort, string) {
	for _, slice := range slices {
		for _, port := range slice.Ports {
			if ptr.Deref(port.Protocol, "") != corev1.ProtocolUDP || port.Port == nil {
				continue
			}
			for _, e := range slice.Endpoints {
				if !ptr.Deref(e.Conditions.Ready, true) || ptr.Deref(e.NodeName, self) == self || len(e.Addresses) == 0 {
					continue
				}
				if address, _ := netip.ParseAddr(e.Addresses[0]); podCIDR.Contains(address) {
					return netip.AddrPortFrom(address, uint16(*port.Port)), *e.NodeName
				}
			}
		}
	}
	return netip.AddrPort{}, ""
}

type deployment struct {
	Spec   struct{ Replicas int }
	Status struct{ ReadyReplicas int }
}

// waitForDNSReplicas waits until cluster DNS can lose a node. A template may replace CoreDNS or scale it down.
func (p *provisioner) waitForDNSReplicas(ctx context.Context) error {
	if len(p.controlPlanes()) == 1 {
		return nil
	}
	return p.withPodProblem(ctx, p.poll(ctx, func(ctx context.Context) error {
		dns, err := bootstrap.Read[deployment](ctx, p.api.get("/apis/apps/v1/namespaces/kube-system/deployments/coredns"))
		if err != nil && !apierrors.IsNotFound(err) {
			return err
		}
		if want := min(2, dns.Spec.Replicas); dns.Status.ReadyReplicas < want {
			return fmt.Errorf("CoreDNS is ready on %d of %d nodes", dns.Status.ReadyReplicas, want)
		}
		return nil
	}))
}
