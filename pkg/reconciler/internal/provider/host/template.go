package host

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/internal/base/egress"
	"opdev.io/guestcluster/internal/bootstrap"
	"opdev.io/guestcluster/internal/host/hostfit"
	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/internal/host/hostsoftware"
	"opdev.io/guestcluster/internal/host/kubeadm"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
	"opdev.io/guestcluster/pkg/reconciler/internal/provider"
)

// invalidTemplateInterval is the requeue delay of a pool that may wait for a ConfigMap or a Secret, which are not watched.
const invalidTemplateInterval = 10 * time.Second

// CheckPool reports a missing inventory or an invalid template. A shortage of hosts
// still allows instances, which hold their place in the queue.
func (p *Provider) CheckPool(ctx context.Context, pool *v1alpha1.ClusterPool) (v1alpha1.Verdict, error) {
	_, err := p.resolve(ctx, pool.Namespace, &pool.Spec.Template)
	if wait, ok := errors.AsType[*kit.WaitError](err); ok {
		return v1alpha1.Verdict{Reason: wait.Reason, Message: wait.Message}, nil
	}
	if refused, ok := errors.AsType[*kit.RefusedError](err); ok {
		return v1alpha1.Verdict{Reason: refused.Reason, Message: refused.Message}, nil
	}
	t := pool.Spec.Template.Host
	if inventory := p.Hosts.Inventory(pool.Namespace, t.InventoryRef.Name); inventory != nil {
		if shortage := plan.HostShortage(t, inventory, p.Hosts.HostsOf(pool.Namespace, inventory.Name)); shortage != "" {
			return v1alpha1.Verdict{OK: true, Reason: v1alpha1.ReasonWaitingForHosts, Message: shortage}, err
		}
	}
	return provider.Allowed(), err
}

// Platform adds the inventory's version and the architecture of its hosts.
func (p *Provider) Platform(pool *v1alpha1.ClusterPool) plan.Platform {
	t := pool.Spec.Template.Host
	inventory := p.Hosts.Inventory(pool.Namespace, t.InventoryRef.Name)
	if inventory == nil {
		return p.Base.Platform(pool)
	}
	return plan.HostPlatform(t, inventory, p.Hosts.HostsOf(pool.Namespace, inventory.Name))
}

// Replaceable keeps the spares whose replacement would wait for the hosts of other consumers.
func (p *Provider) Replaceable(pool *v1alpha1.ClusterPool, outdated []types.UID) []types.UID {
	inventory, err := p.inventory(pool.Namespace, pool.Spec.Template.Host)
	if err != nil {
		return nil
	}
	return plan.ReplaceableSpares(pool.Spec.Template.Host, inventory, p.Hosts.HostsOf(pool.Namespace, inventory.Name), outdated)
}

// PreparePool requeues a pool with an invalid template.
func (*Provider) PreparePool(_ context.Context, _ *v1alpha1.ClusterPool, allowed *v1alpha1.Verdict) (time.Duration, error) {
	if allowed.Reason == v1alpha1.ReasonInvalidHostTemplate || allowed.Reason == v1alpha1.ReasonInvalidTemplate {
		return invalidTemplateInterval, nil
	}
	return 0, nil
}

// PoolInputs covers the resolved version, the inventory's software settings, the manifests and the logins that hosts get.
func (p *Provider) PoolInputs(ctx context.Context, pool *v1alpha1.ClusterPool) (*plan.PoolInputs, error) {
	job, err := p.resolve(ctx, pool.Namespace, &pool.Spec.Template)
	if err != nil {
		return nil, err
	}
	var logins [][]byte
	for _, login := range job.RegistryLogins {
		logins = append(logins, []byte(login.URL), login.Data)
	}
	// A change to these bytes replaces every spare on upgrade.
	inputs, err := json.Marshal(struct {
		Version   v1alpha1.ReleaseVersion `json:"version"`
		Software  v1alpha1.HostSoftware   `json:"software"`
		Manifests map[string]string       `json:"manifests,omitempty"`
		Logins    [][]byte                `json:"logins,omitempty"`
	}{job.Template.KubernetesVersion, job.Software, job.Manifests, logins})
	return &plan.PoolInputs{Host: inputs}, err
}

// Admit keeps an instance with an invalid template from being allocated hosts.
func (p *Provider) Admit(ctx context.Context, i *v1alpha1.ClusterInstance) error {
	_, err := p.resolve(ctx, i.Namespace, &i.Spec.Template)
	return err
}

func (p *Provider) inventory(namespace string, t *v1alpha1.HostTemplate) (*v1alpha1.HostInventory, error) {
	inventory, state := p.Hosts.Inventory(namespace, t.InventoryRef.Name), "does not exist"
	if inventory != nil {
		if inventory.DeletionTimestamp == nil {
			return inventory, nil
		}
		state = "is being deleted"
	}
	return nil, &kit.WaitError{Reason: v1alpha1.ReasonInventoryNotFound, Denied: true,
		Message: fmt.Sprintf("HostInventory %s/%s %s: create it, or change template.host.inventoryRef", namespace, t.InventoryRef.Name, state)}
}

// resolve validates a template and returns its job, without nodes.
func (p *Provider) resolve(ctx context.Context, namespace string, template *v1alpha1.ClusterTemplate) (*hostjob.Provision, error) {
	t := template.Host
	inventory, err := p.inventory(namespace, t)
	if err != nil {
		return nil, err
	}
	if problem := plan.HostTemplateProblem(t, inventory); problem != "" {
		return nil, invalid("%s", problem)
	}
	job := &hostjob.Provision{Template: *t, Software: inventory.Spec.HostSoftware}
	job.Template.KubernetesVersion = plan.HostVersion(t, inventory)
	if err := kubeadm.Validate(&job.Template); err != nil {
		return nil, invalid("%v", err)
	}
	if _, err := hostsoftware.Resolve(job.Software, job.Template.KubernetesVersion); err != nil {
		return nil, invalid("HostInventory %s: spec.%v", inventory.Name, err)
	}
	if err := p.addEgress(ctx, job, namespace, template); err != nil {
		return nil, err
	}
	for _, server := range hostfit.ProxyHosts(job.Software.Proxy) {
		if problem := kubeadm.HostNeeds(t)[v1alpha1.HostRoleControlPlane].Ranges.ProxyProblem(server); problem != "" {
			return nil, invalid("%s", problem)
		}
	}
	var problem string
	if job.Manifests, problem, err = p.Manifests(ctx, namespace, &job.Template); err != nil {
		return nil, err
	} else if problem != "" {
		return nil, invalid("template.host.%s", problem)
	}
	if err := checkPivot(t.Bootstrap); err != nil {
		return nil, err
	}
	_, err = encode(job, template)
	return job, err
}

// checkPivot validates the input of mode Temporary.
func checkPivot(b *v1alpha1.HostBootstrap) error {
	if b == nil || b.Mode != v1alpha1.HostBootstrapTemporary {
		return nil
	}
	if _, err := bootstrap.ParseRequiredPods(b.RequiredPods); err != nil {
		return invalid("template.host.bootstrap.requiredPods: %v", err)
	}
	return nil
}

// addEgress applies the template's proxy, trusted CA and mirrors on top of the inventory's settings.
func (p *Provider) addEgress(ctx context.Context, job *hostjob.Provision, namespace string, template *v1alpha1.ClusterTemplate) error {
	config, err := provider.Egress(ctx, p.Kube, namespace, template)
	if err != nil {
		return err
	}
	if template.Proxy != nil {
		job.Software.Proxy = &config.Proxy
	}
	job.Software.TrustedCA = string(config.TrustedCA) + job.Software.TrustedCA
	return p.addRegistries(ctx, job, namespace, template.PullSecretRef, config.Mirrors)
}

// encode returns the keys of the identity Secret that hold a job.
func encode(job *hostjob.Provision, template *v1alpha1.ClusterTemplate) (map[string][]byte, error) {
	encoded, err := json.Marshal(job)
	data, size := map[string][]byte{hostjob.ProvisionKey: encoded}, len(encoded)
	for n, login := range job.RegistryLogins {
		data[hostjob.LoginKey(n)] = login.Data
		size += len(login.Data)
	}
	// The identity Secret also holds the trusted CA and the mirrors under keys of their own.
	mirrors := egress.Config{Mirrors: template.ImageMirrors}
	size += len(job.Software.TrustedCA) + mirrors.Size()
	if size > provider.MaxJobSize {
		return nil, invalid("the manifests, settings and host list take %d bytes, and only %d fit in a Secret: shorten the manifests or mirrors", size, provider.MaxJobSize)
	}
	return data, err
}

func invalid(format string, args ...any) error {
	return &kit.RefusedError{Reason: v1alpha1.ReasonInvalidHostTemplate, Message: fmt.Sprintf(format, args...)}
}
