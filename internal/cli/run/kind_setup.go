package run

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/util/retry"

	"opdev.io/guestcluster/internal/base/nodeaccess"
	"opdev.io/guestcluster/internal/base/sleep"
	"opdev.io/guestcluster/internal/cli/kind"
	"opdev.io/guestcluster/internal/cli/kindconfig"
	"opdev.io/guestcluster/internal/cli/kubeapi"
	"opdev.io/guestcluster/internal/cli/session"
	"opdev.io/guestcluster/internal/host/kubeadm"
)

const firstControlPlane = "control-plane"

// storedConfigurations are the ConfigMaps of kube-system in which kubeadm keeps its configuration, with their keys.
var storedConfigurations = map[string]string{"kubeadm-config": "ClusterConfiguration", "kubelet-config": "kubelet", "kube-proxy": "config.conf"}

// kindSetup turns a leased cluster into the one that kind create cluster asks for.
type kindSetup struct {
	*session.Session
	tenancy  *tenancy
	request  kind.Request
	response *kind.Response
	accepted []string

	api     rest.Interface
	cluster kindconfig.Cluster
	ports   []openPort
}

type openPort struct {
	kindconfig.Port
	listener net.Listener
}

// check compares the cluster and opens the ports of this machine. It leaves the cluster as it is.
func (s *kindSetup) check(ctx context.Context) (err error) {
	if s.api, err = session.GuestClient(s.tenancy.access.Kubeconfig); err != nil {
		return err
	}
	limited, cancel := context.WithTimeout(ctx, session.ControllerTimeout)
	defer cancel()
	if err := s.Retry(limited, "read the leased cluster", s.observe); err != nil {
		return err
	}
	differences := s.request.Config.Compare(s.cluster)
	if err := s.listen(&differences); err != nil {
		s.closeListeners()
		return err
	}
	var refused kindconfig.Differences
	for _, d := range differences {
		if slices.Contains(s.accepted, string(d.Name)) {
			s.response.Say(" • Accepted %s", d)
		} else {
			refused = append(refused, d)
		}
	}
	if len(refused) == 0 {
		return nil
	}
	s.closeListeners()
	return refusal(s.request, s.tenancy.lease.PoolKey(), refused)
}

// nodeServer follows check. It is empty unless the nodes are pods that admit the nodes of other clusters.
func (s *kindSetup) nodeServer() string {
	if nodeaccess.PodInstance(s.tenancy.lease) == nil || s.tenancy.access.RoutersOnly {
		return ""
	}
	for _, address := range s.cluster.Nodes[firstControlPlane].Status.Addresses {
		if address.Type == corev1.NodeInternalIP {
			return "https://" + net.JoinHostPort(address.Address, strconv.Itoa(kubeadm.APIPort))
		}
	}
	return ""
}

func refusal(r kind.Request, pool string, refused kindconfig.Differences) error {
	text := fmt.Sprintf("the cluster from pool %s differs from the configuration:", pool)
	for _, d := range refused {
		text += "\n  " + d.String()
	}
	dependsOnPool := func(d kindconfig.Difference) bool {
		return d.Name != kindconfig.Ports && !slices.Contains(r.Config.Unsupported, d)
	}
	if slices.ContainsFunc(refused, dependsOnPool) {
		text += "\n" + r.Remedy
	}
	return fmt.Errorf("%s\nTo use this cluster anyway, add to run: --kind-accept %s", text, kindconfig.Join(refused.Names()))
}

func (s *kindSetup) observe(ctx context.Context) (err error) {
	if s.cluster.Nodes, err = kind.Nodes(ctx, s.api); err != nil {
		return err
	}
	if s.cluster.Record, err = session.ReadRecord(ctx, s.api); err != nil || s.cluster.Record != nil {
		return err
	}
	var documents []string
	for name, key := range storedConfigurations {
		text, err := session.ReadConfigMap(ctx, s.api, metav1.NamespaceSystem, name, key)
		if err != nil {
			return err
		}
		documents = append(documents, text)
	}
	s.cluster.Stored = strings.Join(documents, "\n---\n")
	return nil
}

// listen fails for a hostPort that is in use, because the suite would reach whatever listens there.
func (s *kindSetup) listen(differences *kindconfig.Differences) error {
	for _, port := range s.request.Config.Ports {
		// Mappings for several addresses of this machine all become mappings for loopback.
		repeated := slices.ContainsFunc(s.ports, func(open openPort) bool { return open.Listen == port.Listen })
		switch listener, err := net.Listen("tcp", port.Listen.String()); {
		case err != nil && !port.APIServer && !repeated && isInUse(port.Listen, err):
			return fmt.Errorf("hostPort %s is already in use: give each job on this machine its own hostPort, "+
				"or run one job at a time", port.Listen)
		case errors.Is(err, os.ErrPermission):
			differences.Add(kindconfig.Ports, "%v; use a hostPort above 1023, or on Linux lower the sysctl net.ipv4.ip_unprivileged_port_start", err)
		case err != nil:
			differences.Add(kindconfig.Ports, "%v", err)
		default:
			s.ports = append(s.ports, openPort{port, listener})
		}
	}
	return nil
}

// isInUse also tries to connect, because the error of a port that needs root does not say whether it is in use.
func isInUse(address netip.AddrPort, listenErr error) bool {
	if errors.Is(listenErr, syscall.EADDRINUSE) {
		return true
	}
	conn, err := net.DialTimeout("tcp", address.String(), time.Second)
	if err == nil {
		_ = conn.Close()
	}
	return err == nil
}

func (s *kindSetup) closeListeners() {
	for _, port := range s.ports {
		_ = port.listener.Close()
	}
}

// apply sets labels and taints, and connects the ports.
func (s *kindSetup) apply(ctx context.Context) error {
	s.tenancy.whileUsed.add(s.closeListeners)
	for _, wanted := range s.request.Config.Nodes {
		node, exists := s.cluster.Nodes[wanted.Name]
		if !exists {
			continue // the difference was accepted
		}
		if err := s.adjust(ctx, wanted, node); err != nil {
			return fmt.Errorf("set the labels and taints of node %s: %w", node.Name, err)
		}
	}
	err := s.setProviderIDs(ctx)
	if err != nil {
		return err
	}
	return s.forwardPorts(ctx)
}

// setProviderIDs gives the Nodes the IDs that kind would. An ID cannot be changed, so one from the pool stays.
func (s *kindSetup) setProviderIDs(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, session.ControllerTimeout)
	defer cancel()
	for suffix, node := range s.cluster.Nodes {
		if node.Spec.ProviderID != "" {
			continue
		}
		patch := fmt.Appendf(nil, `{"spec":{"providerID":"kind://docker/%s/%[1]s-%s"}}`, s.request.Name, suffix)
		err := s.api.Patch(types.MergePatchType).Resource(kind.NodeResource.Resource).Name(node.Name).Body(patch).Do(ctx).Error()
		if err != nil {
			return fmt.Errorf("set the providerID of node %s: %w", node.Name, err)
		}
	}
	return nil
}

func (s *kindSetup) adjust(ctx context.Context, wanted kindconfig.Node, node corev1.Node) error {
	ctx, cancel := context.WithTimeout(ctx, session.ControllerTimeout)
	defer cancel()
	_, hasWorkers := s.cluster.Nodes["worker"]
	return retry.RetryOnConflict(retry.DefaultBackoff, func() error {
		labels, taints := map[string]string{}, s.request.Config.Taints(wanted, node, hasWorkers)
		maps.Copy(labels, node.Labels)
		maps.Copy(labels, wanted.Labels)
		if maps.Equal(labels, node.Labels) && slices.Equal(taints, node.Spec.Taints) {
			return nil
		}
		var patch struct {
			Metadata metav1.ObjectMeta `json:"metadata"`
			Spec     struct {
				Taints []corev1.Taint `json:"taints"`
			} `json:"spec"`
		}
		patch.Metadata.ResourceVersion, patch.Metadata.Labels, patch.Spec.Taints = node.ResourceVersion, wanted.Labels, taints
		body, err := json.Marshal(patch)
		if err != nil {
			return err
		}
		if err = s.api.Patch(types.MergePatchType).Resource(kind.NodeResource.Resource).Name(node.Name).Body(body).Do(ctx).Error(); apierrors.IsConflict(err) {
			current, err := kubeapi.Get[corev1.Node](ctx, s.api, kind.NodeResource, "", node.Name)
			if err != nil {
				return err
			}
			node = *current
		}
		return err
	})
}

func (s *kindSetup) forwardPorts(ctx context.Context) error {
	if len(s.ports) == 0 {
		return nil
	}
	access, err := nodeaccess.Connect(s.tenancy.access.Kubeconfig)
	if err != nil {
		return err
	}
	forwarders := map[string]*nodeaccess.Forwarder{}
	for _, port := range s.ports {
		node, exists := s.cluster.Nodes[port.Node]
		if !exists {
			node = s.cluster.Nodes[firstControlPlane] // the difference was accepted
		}
		if forwarders[node.Name] == nil {
			nodes, err := access.Nodes(ctx, []string{node.Name})
			if err != nil {
				return fmt.Errorf("forward ports: %w", err)
			}
			forwarder, err := access.Forward(ctx, nodes[0])
			if err != nil {
				return fmt.Errorf("forward ports: %w", err)
			}
			forwarders[node.Name] = forwarder
			s.tenancy.whileUsed.add(func() { _ = forwarder.Close() })
		}
		forwarder := forwarders[node.Name]
		s.tenancy.whileUsed.add(session.Background(ctx, func(ctx context.Context) { s.relayPort(ctx, port, forwarder) }))
		s.response.Say(" ✓ Forwarding %s to port %d of node %s", port.listener.Addr(), port.Target, node.Name)
	}
	return nil
}

// relayPort reports only the first failure, because scripts poll a port until it answers.
func (s *kindSetup) relayPort(ctx context.Context, port openPort, forwarder *nodeaccess.Forwarder) {
	context.AfterFunc(ctx, func() { _ = port.listener.Close() })
	var report sync.Once
	for {
		client, err := port.listener.Accept()
		if err != nil {
			if !sleep.For(ctx, session.RelistPause) {
				return
			}
			continue
		}
		go func() {
			if err := forwarder.Relay(ctx, client, port.Target); err != nil && ctx.Err() == nil {
				report.Do(func() { s.Printf("warning: a connection to %s failed: %v", port.listener.Addr(), err) })
			}
		}()
	}
}
