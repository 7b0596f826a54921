// Package pod provides kubeadm clusters whose nodes are privileged pods of the management
// cluster. It creates, watches and deletes those pods; the step only runs commands in them.
package pod

import (
	"context"
	"time"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/instance/resources"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
	"opdev.io/guestcluster/pkg/reconciler/internal/provider"
)

// Provider implements type pod.
type Provider struct {
	provider.Base
	watcher *watcher
}

// Watches returns no informer, because the controller may watch pods only in the
// namespaces that are enabled. Those watches start on demand and end with ctx.
func (p *Provider) Watches(ctx context.Context) []provider.Watch {
	p.watcher = newWatcher(ctx, p.Kube, p.Wake)
	return nil
}

// Prepare describes the cluster to the step, and lets it use the node pods and no others.
func (p *Provider) Prepare(ctx context.Context, i *v1alpha1.ClusterInstance) (provider.Setup, error) {
	if enabled := p.CheckNamespace(i.Namespace); !enabled.OK {
		return provider.Setup{}, &kit.WaitError{Reason: enabled.Reason, Message: enabled.Message, Denied: true}
	}
	job, err := p.resolve(ctx, i.Namespace, &i.Spec.Template)
	if err != nil {
		return provider.Setup{}, err
	}
	job.Pods = i.NodePodNames()
	rule := func(resource string, verbs ...string) rbacv1.PolicyRule {
		return rbacv1.PolicyRule{APIGroups: []string{""}, Resources: []string{resource}, ResourceNames: job.Pods, Verbs: verbs}
	}
	data, err := identityData(job)
	return provider.Setup{
		IdentityData: data,
		ConfigMaps:   []*corev1.ConfigMap{resources.GatherConfigMap(i)},
		Rules:        []rbacv1.PolicyRule{rule("pods", "get", "list", "watch"), rule("pods/log", "get"), rule("pods/exec", "get", "create")},
		Start:        func(ctx context.Context) error { return p.startNodes(ctx, i, job) },
	}, err
}

// Follow fails the instance when a node is lost by its own fault, and reports a node that cannot start.
func (p *Provider) Follow(ctx context.Context, i *v1alpha1.ClusterInstance) (time.Duration, error) {
	found, err := p.inspect(ctx, i)
	switch {
	case err != nil:
		return 0, err
	case found.reason == "":
		return 0, p.reportPull(i)
	case found.disrupted:
		return 0, provider.InterruptedError("lost its cluster: " + found.message)
	case found.lost:
		return 0, &kit.RefusedError{Reason: found.reason, Message: found.message}
	}
	return 0, kit.Waitf(v1alpha1.ReasonRunBlocked, "%s", found.message)
}

// Sync fails the instance when a node is lost. The API probe would miss a worker.
// It also prepares the nodes for a drain of their machines.
func (p *Provider) Sync(ctx context.Context, i *v1alpha1.ClusterInstance, _ provider.Monitor) (plan.GuestPlan, error) {
	found, err := p.inspect(ctx, i)
	switch {
	case err != nil:
		return plan.GuestPlan{}, err
	case found.reason == "":
		return plan.GuestPlan{}, p.prepareForDrains(ctx, i)
	case found.lost:
		if found.disrupted {
			p.FailDisrupted(i, found.reason, found.message)
		}
		return plan.GuestPlan{Step: plan.GuestGiveUp, Reason: found.reason, Message: found.message}, nil
	}
	return plan.GuestPlan{Step: plan.GuestAils, Reason: v1alpha1.ReasonNodesNotReady, Message: found.message}, p.prepareForDrains(ctx, i)
}

// Teardown lists the node pods before their NetworkPolicy.
func (p *Provider) Teardown(i *v1alpha1.ClusterInstance) provider.Teardown {
	rescue := func(ctx context.Context, live metav1.Object) string { return p.rescue(ctx, i, live) }
	var children []provider.Child
	for _, name := range i.NodePodNames() {
		children = append(children, provider.Child{Resource: corev1.SchemeGroupVersion.WithResource("pods"), Kind: "Pod", Name: name, Guest: true, Lingering: rescue})
	}
	children = append(children, provider.CommonChildren(i)...)
	return provider.Teardown{Children: append(children, provider.PolicyChild(i), provider.Gathered(i))}
}
