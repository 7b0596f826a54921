package crc

import (
	"cmp"
	"context"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/reconciler/instance/resources"
	"opdev.io/guestcluster/pkg/reconciler/internal/expose"
	"opdev.io/guestcluster/pkg/reconciler/internal/provider"
)

// EnsureNetwork isolates the VM while it accepts the bundle's public SSH key and
// kubeconfig, and exposes its API afterwards. It is first called before the run exists.
func (p *Provider) EnsureNetwork(ctx context.Context, i *v1alpha1.ClusterInstance) error {
	open, err := p.mayExpose(ctx, i)
	if err != nil {
		return err
	}
	service := resources.Service(i)
	policy := isolation(i, service)
	if open {
		policy.Spec.Ingress = append(policy.Spec.Ingress, provider.ServiceRule(i, service))
		if i.Spec.Template.AppsRoutes != "" {
			policy.Spec.Ingress = append(policy.Spec.Ingress, provider.ServiceRule(i, appsService(i, open)))
		}
	}
	if err := p.EnsurePolicy(ctx, i, policy); err != nil {
		return err
	}
	return cmp.Or(ensureAPI(ctx, p.Target(ctx, i), open), p.ensureApps(ctx, i, open))
}

func ensureAPI(ctx context.Context, api expose.Target, open bool) error {
	api.IgnoreReadiness = true
	if open {
		return api.Ensure(ctx)
	}
	if api.Type.IsService() {
		// The Service holds the address, so it stays and selects no pod.
		api.Selector[guestcluster.EndpointLabel] += "-closed"
	} else if err := api.DeleteRoute(ctx); err != nil {
		return err
	}
	return api.EnsureAPIService(ctx)
}

// isolation admits only the pods of the instance's runs. Live migration needs no rule:
// it runs between virt-handler pods, and the target pod has the labels of the source.
func isolation(i *v1alpha1.ClusterInstance, service *corev1.Service) *networkingv1.NetworkPolicy {
	return &networkingv1.NetworkPolicy{
		ObjectMeta: i.ChildMeta(i.DerivedName()),
		Spec: networkingv1.NetworkPolicySpec{
			PodSelector: metav1.LabelSelector{MatchLabels: service.Spec.Selector},
			PolicyTypes: []networkingv1.PolicyType{networkingv1.PolicyTypeIngress},
			Ingress:     []networkingv1.NetworkPolicyIngressRule{provider.StepsRule(i)},
		},
	}
}
