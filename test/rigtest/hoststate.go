package rigtest

import (
	"context"
	"fmt"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// Hosts lists the inventory's Hosts.
func (p *HostPool) Hosts(ctx context.Context) ([]v1alpha1.Host, error) {
	list, err := p.api.Hosts(p.Namespace).List(ctx, metav1.ListOptions{LabelSelector: guestcluster.InventoryLabel + "=" + p.Inventory.Name})
	if err != nil {
		return nil, err
	}
	return list.Items, nil
}

// WaitHosts waits until all Hosts are in a phase. An unexpected quarantine is an error.
func (p *HostPool) WaitHosts(ctx context.Context, phase v1alpha1.HostPhase) (all []v1alpha1.Host, err error) {
	err = Wait(ctx, "hosts in phase "+string(phase), p.Timeout, func(ctx context.Context) (bool, string, error) {
		if all, err = p.Hosts(ctx); err != nil || len(all) != len(p.Machines) {
			return false, fmt.Sprintf("%d Hosts", len(all)), err
		}
		var others []string
		for _, h := range all {
			if h.Status.Phase == phase {
				continue
			}
			ready := HostReady(h)
			state := fmt.Sprintf("%s is %s (%s: %s)", h.Name, h.Status.Phase, ready.Reason, ready.Message)
			if h.Status.Phase == v1alpha1.HostQuarantined {
				return false, "", fmt.Errorf("%w: %s", ErrFailed, state)
			}
			others = append(others, state)
		}
		return len(others) == 0, strings.Join(others, "; "), nil
	})
	return all, err
}

// RetryReset repeats the reset of a Quarantined Host.
func (p *HostPool) RetryReset(ctx context.Context, h v1alpha1.Host) error {
	patch := fmt.Sprintf(`{"metadata":{"annotations":{%q:%q}}}`, guestcluster.RetryResetAnnotation, h.Spec.MachineID)
	_, err := p.api.Hosts(p.Namespace).Patch(ctx, h.Name, types.MergePatchType, []byte(patch), metav1.PatchOptions{})
	return err
}

// HostReady returns a Host's condition Ready, or an empty one.
func HostReady(h v1alpha1.Host) metav1.Condition {
	if ready := meta.FindStatusCondition(h.Status.Conditions, v1alpha1.ConditionReady); ready != nil {
		return *ready
	}
	return metav1.Condition{}
}

// kubernetesScript shares no code with the reset's own verification.
const kubernetesScript = `
ls -d /etc/{kubernetes,cni,containerd,guestcluster} /opt/* /usr/local/{bin,sbin}/{kube,containerd,ctr,runc}* \
  /var/lib/{kubelet,etcd,containerd,cni,guestcluster/claim} /var/log/{pods,containers} 2>/dev/null
{ cat /proc/[0-9]*/comm 2>/dev/null; cut -d ' ' -f 2 /proc/mounts; systemctl list-unit-files; ip -brief link; nft list chains; } |
  grep -iE 'kube|containerd|etcd|coredns|pause|httpd|cni|veth|guestcluster'
ip route | grep -E '^[0-9].* via '
true`

// Installed lists the files, processes, mounts, units, links, chains and routes of Kubernetes on the hosts.
func (p *HostPool) Installed(ctx context.Context) ([]string, error) {
	return p.Lines(ctx, kubernetesScript)
}

// Lines runs a script on each host and returns the lines of output, each after its host's name.
func (p *HostPool) Lines(ctx context.Context, script string) ([]string, error) {
	var lines []string
	for _, machine := range p.Machines {
		out, err := machine.Run(ctx, script)
		if err != nil {
			return nil, err
		}
		for line := range strings.Lines(out) {
			lines = append(lines, machine.Name()+": "+strings.TrimSpace(line))
		}
	}
	return lines, nil
}

// WaitClean waits until all Hosts are Available, and requires that nothing is Installed.
func (p *HostPool) WaitClean(ctx context.Context) error {
	if _, err := p.WaitHosts(ctx, v1alpha1.HostAvailable); err != nil {
		return err
	}
	left, err := p.Installed(ctx)
	if len(left) > 0 {
		return fmt.Errorf("the hosts are Available but not clean:\n%s", strings.Join(left, "\n"))
	}
	return err
}
