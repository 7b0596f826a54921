package host

import (
	"context"
	"encoding/json"
	"slices"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/utils/ptr"

	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/index"
	"opdev.io/guestcluster/pkg/reconciler/instance/resources"
	"opdev.io/guestcluster/pkg/reconciler/internal/hostrun"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
	"opdev.io/guestcluster/pkg/reconciler/internal/provider"
)

// Prepare waits until all hosts are claimed, then describes them to the run. The job
// is fixed once the identity Secret exists, so every attempt builds the same cluster.
func (p *Provider) Prepare(ctx context.Context, i *v1alpha1.ClusterInstance) (provider.Setup, error) {
	job, err := p.storedJob(ctx, i)
	if err == nil && job == nil {
		job, err = p.newJob(ctx, i)
	}
	if err != nil {
		return provider.Setup{}, err
	}
	progress, err := p.syncProgress(ctx, i)
	if err != nil {
		return provider.Setup{}, err
	}
	var targets []hostjob.Target
	states := rbacv1.PolicyRule{APIGroups: []string{""}, Resources: []string{"configmaps"}, Verbs: []string{"get", "patch"}, ResourceNames: []string{progressName(i)}}
	for _, node := range job.Nodes {
		if node.Role == v1alpha1.HostRoleBootstrap && progress.BootstrapReleased() {
			continue
		}
		targets, states.ResourceNames = append(targets, node.Target), append(states.ResourceNames, node.State)
	}
	rules := []rbacv1.PolicyRule{states}
	if log := job.Nodes[0].PasswordLog; log != "" { // a job of an earlier release has none
		rules = append(rules, hostrun.PasswordLogRule(log))
	}
	data, err := encode(job, &i.Spec.Template)
	return provider.Setup{
		IdentityData: data,
		ConfigMaps:   []*corev1.ConfigMap{{ObjectMeta: i.ChildMeta(progressName(i))}},
		Rules:        rules,
		Credentials:  hostjob.Secrets(targets...),
	}, err
}

func (p *Provider) newJob(ctx context.Context, i *v1alpha1.ClusterInstance) (*hostjob.Provision, error) {
	inventory, err := p.inventory(i.Namespace, i.Spec.Template.Host)
	if err != nil {
		return nil, err
	}
	if wait := p.waitForHosts(i, inventory); wait != nil {
		return nil, wait
	}
	hosts, err := p.claimed(ctx, i)
	if err != nil {
		return nil, err
	}
	job, err := p.resolve(ctx, i.Namespace, &i.Spec.Template)
	if err != nil {
		return nil, err
	}
	job.Progress = progressName(i)
	if plan.NodesUseEndpoint(i.Spec.Template.Host) {
		if job.Template.ControlPlaneEndpoint, err = nodeEndpoint(i); err != nil {
			return nil, err
		}
	}
	for _, h := range hosts {
		job.Nodes = append(job.Nodes, hostjob.Node{Target: hostjob.NewNodeTarget(inventory, h), Role: h.Spec.ConsumerRef.Role})
	}
	return job, nil
}

// waitForHosts returns nil once all hosts of an instance are claimed.
func (p *Provider) waitForHosts(i *v1alpha1.ClusterInstance, inventory *v1alpha1.HostInventory) *kit.WaitError {
	if hosts, _ := plan.HostsOf(i, inventory, p.Hosts.HeldBy(i.Namespace, inventory.Name, i.UID)); hosts != nil || i.Status.Run != nil {
		return nil
	}
	message, after := p.Hosts.Waiting(inventory, i.UID, i.Status.Conditions, func(hosts []*v1alpha1.Host) string {
		_, waiting := plan.HostsOf(i, inventory, hosts)
		return waiting
	})
	if message == "" { // the last claim has just reached the cache
		return nil
	}
	return &kit.WaitError{Reason: v1alpha1.ReasonWaitingForHosts, Message: message, After: after}
}

// storedJob returns the job in the identity Secret, or nil before that exists.
func (p *Provider) storedJob(ctx context.Context, i *v1alpha1.ClusterInstance) (*hostjob.Provision, error) {
	identity, err := index.FindSecret(ctx, p.Kube, i.Namespace, i.IdentitySecretName())
	if identity == nil {
		return nil, err
	}
	job := &hostjob.Provision{}
	if !resources.Owns(i, identity) || json.Unmarshal(identity.Data[hostjob.ProvisionKey], job) != nil {
		return nil, kit.Foreign("Secret", i.Namespace, identity.Name)
	}
	for n := range job.RegistryLogins {
		job.RegistryLogins[n].Data = identity.Data[hostjob.LoginKey(n)]
	}
	hosts, err := p.claimed(ctx, i)
	if err != nil {
		return nil, err
	}
	if !slices.EqualFunc(job.Nodes, hosts, func(n hostjob.Node, h *v1alpha1.Host) bool { return ptr.Equal(n.Claim, h.Spec.Claim) }) {
		return nil, hostLost(i)
	}
	return job, nil
}
