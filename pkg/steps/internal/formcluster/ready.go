package formcluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/internal/bootstrap"
	"opdev.io/guestcluster/pkg/steps/step"
)

const nodesPath = "/api/v1/nodes"

var errDiskPressure = errors.New("DiskPressure")

func (p *provisioner) waitForNodes(ctx context.Context) error {
	var needed []podGroup
	if !p.cluster.Bridge {
		needed = append(needed, networkPods)
	}
	for _, n := range p.nodes {
		full := p.newStreak()
		if err := p.pollForPods(ctx, needed, func(ctx context.Context) error { return full.judge(p.checkNode(ctx, n), errDiskPressure) }); err != nil {
			return p.hostError(n, err)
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
			return fmt.Errorf("node %s has %w; free space under /var/lib", n.Name, errDiskPressure)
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

// verifyNode waits for what a Ready Node does not prove.
func (p *provisioner) verifyNode(ctx context.Context, n *node) error {
	if err := p.waitForKubelet(ctx, n); err != nil {
		return err
	}
	return p.waitForDNS(ctx, n)
}

// afterReconnect classifies the error of a command within a poll. Run has already reconnected, so the poll ends.
func afterReconnect(ctx context.Context, err error) error {
	if err == nil || ctx.Err() != nil {
		return ctx.Err()
	}
	return step.InfraError("%w", err)
}
