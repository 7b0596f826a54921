package provisionhost

import (
	"cmp"
	"context"
	_ "embed"
	"encoding/base64"
	"errors"
	"fmt"
	"net/netip"

	"golang.org/x/net/dns/dnsmessage"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/internal/bootstrap"
	"opdev.io/guestcluster/internal/remote/sshconn"
	"opdev.io/guestcluster/pkg/steps/step"
)

const nodesPath = "/api/v1/nodes"

//go:embed scripts/dns.sh
var dnsScript string

func (p *provisioner) waitForNodes(ctx context.Context) error {
	for _, n := range p.nodes {
		if err := p.poll(ctx, func(ctx context.Context) error { return p.checkNode(ctx, n) }); err != nil {
			return p.hostError(n, p.withPodProblem(ctx, err))
		}
	}
	p.report("all nodes are Ready")
	return nil
}

// checkNode records the bridge's subnet in the Node, and returns why the Node cannot run pods yet.
func (p *provisioner) checkNode(ctx context.Context, n *node) error {
	object, err := bootstrap.Read[corev1.Node](ctx, p.api.get(nodesPath+"/"+n.Name))
	if err == nil && p.cluster.Bridge && object.Spec.PodCIDR == "" {
		patch := fmt.Appendf(nil, `{"spec":{"podCIDR":%q,"podCIDRs":[%[1]q]}}`, p.cluster.NodeCIDR(n.index))
		err = p.api.Patch(types.MergePatchType).AbsPath(nodesPath, n.Name).Body(patch).Do(ctx).Error()
	}
	if err != nil {
		return err
	}
	message := "kubelet has posted no status"
	for _, c := range object.Status.Conditions {
		switch {
		case c.Type == corev1.NodeDiskPressure && c.Status == corev1.ConditionTrue:
			return fmt.Errorf("node %s has DiskPressure; free space under /var/lib", n.Name)
		case c.Type == corev1.NodeReady && c.Status == corev1.ConditionTrue:
			message = ""
		case c.Type == corev1.NodeReady:
			message = cmp.Or(c.Message, message)
		}
	}
	if message != "" {
		return fmt.Errorf("node %s is not Ready: %s", n.Name, message)
	}
	return nil
}

// waitForDNS queries the DNS Service from a host, which also tests its kube-proxy and its routes to pods.
func (p *provisioner) waitForDNS(ctx context.Context, n *node) error {
	name := "kubernetes.default.svc." + p.cluster.DNSDomain + "."
	query, err := dnsQuery(name)
	if err != nil {
		return step.UserError("encode a query for %s: %w", name, err)
	}
	return p.withPodProblem(ctx, p.poll(ctx, func(ctx context.Context) error {
		service, err := bootstrap.Read[corev1.Service](ctx, p.api.get("/api/v1/namespaces/kube-system/services/kube-dns"))
		if err != nil {
			return err
		}
		reply, err := n.shell.Run(ctx, sshconn.Command{Name: "query cluster DNS", Script: dnsScript,
			Vars: map[string]string{"server": service.Spec.ClusterIP, "port": "53", "query": query}})
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err != nil {
			return step.InfraError("%w", err) // Run has already reconnected
		}
		if err := checkDNSReply(reply, p.cluster.ServiceCIDR.Addr().Next()); err != nil {
			return fmt.Errorf("query cluster DNS at %s from %s: %w", service.Spec.ClusterIP, n.Name, err)
		}
		return nil
	}))
}

// waitForDNSReplicas waits until cluster DNS can lose a node. A template may replace CoreDNS or scale it down.
func (p *provisioner) waitForDNSReplicas(ctx context.Context) error {
	if len(p.controlPlanes()) == 1 {
		return nil
	}
	type deployment struct {
		Spec   struct{ Replicas int }
		Status struct{ ReadyReplicas int }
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

func dnsQuery(name string) (string, error) {
	parsed, err := dnsmessage.NewName(name)
	if err != nil {
		return "", err
	}
	query := dnsmessage.Message{Questions: []dnsmessage.Question{{Name: parsed, Type: dnsmessage.TypeA, Class: dnsmessage.ClassINET}}}
	packed, err := query.Pack()
	return base64.StdEncoding.EncodeToString(packed), err
}

func checkDNSReply(encoded string, want netip.Addr) error {
	var reply dnsmessage.Message
	if packed, err := base64.StdEncoding.DecodeString(encoded); err != nil || reply.Unpack(packed) != nil {
		return errors.New("no reply")
	}
	for _, answer := range reply.Answers {
		if a, ok := answer.Body.(*dnsmessage.AResource); ok && netip.AddrFrom4(a.A) == want {
			return nil
		}
	}
	return fmt.Errorf("the reply (%s) does not have the address %s", reply.RCode, want)
}

// withPodProblem adds the likely cause of a timeout: a pod that cannot start.
func (p *provisioner) withPodProblem(ctx context.Context, err error) error {
	if step.ExitCode(err) != step.ExitTimeout {
		return err
	}
	pods, _ := bootstrap.Read[corev1.PodList](ctx, p.api.get("/api/v1/pods").Param("limit", "100")) // best effort
	for _, pod := range pods.Items {
		for _, c := range append(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses...) {
			if w := c.State.Waiting; w != nil && w.Message != "" {
				return fmt.Errorf("%w; pod %s/%s: %s: %s", err, pod.Namespace, pod.Name, w.Reason, w.Message)
			}
		}
	}
	// A failure of the network plugin shows in no pod's status.
	events, _ := bootstrap.Read[corev1.EventList](ctx, p.api.get("/api/v1/events").Param("fieldSelector", "reason=FailedCreatePodSandBox").Param("limit", "1"))
	if len(events.Items) > 0 {
		e := events.Items[0]
		return fmt.Errorf("%w; pod %s/%s: %s", err, e.InvolvedObject.Namespace, e.InvolvedObject.Name, e.Message)
	}
	return err
}
