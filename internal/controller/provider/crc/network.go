package crc

import (
	"cmp"
	"context"
	"fmt"

	"github.com/tektoncd/pipeline/pkg/apis/pipeline"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/controller/decision"
	"opdev.io/guestcluster/internal/controller/expose"
	"opdev.io/guestcluster/internal/controller/kit"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/reconciler/instance/resources"
)

var networkPolicies = networkingv1.SchemeGroupVersion.WithResource("networkpolicies")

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
		policy.Spec.Ingress = append(policy.Spec.Ingress, serviceRule(i, service))
		if i.Spec.Template.AppsRoutes != "" {
			policy.Spec.Ingress = append(policy.Spec.Ingress, serviceRule(i, appsService(i, open)))
		}
	}
	if err := p.ensurePolicy(ctx, i, policy); err != nil {
		return err
	}
	return cmp.Or(ensureAPI(ctx, p.Target(ctx, i), open), p.ensureApps(ctx, i, open))
}

func ensureAPI(ctx context.Context, api expose.Target, open bool) error {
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
	steps := &metav1.LabelSelector{
		MatchLabels:      map[string]string{guestcluster.InstanceUIDLabel: string(i.UID)},
		MatchExpressions: []metav1.LabelSelectorRequirement{{Key: pipeline.PipelineRunLabelKey, Operator: metav1.LabelSelectorOpExists}},
	}
	return &networkingv1.NetworkPolicy{
		ObjectMeta: i.ChildMeta(i.DerivedName()),
		Spec: networkingv1.NetworkPolicySpec{
			PodSelector: metav1.LabelSelector{MatchLabels: service.Spec.Selector},
			PolicyTypes: []networkingv1.PolicyType{networkingv1.PolicyTypeIngress},
			Ingress:     []networkingv1.NetworkPolicyIngressRule{{From: []networkingv1.NetworkPolicyPeer{{PodSelector: steps}}}},
		},
	}
}

// serviceRule opens the port of a Service. With source ranges it admits only routers, or any pod
// could bypass the ranges through the Service. No selector matches a load balancer.
func serviceRule(i *v1alpha1.ClusterInstance, service *corev1.Service) networkingv1.NetworkPolicyIngressRule {
	port := service.Spec.Ports[0]
	rule := networkingv1.NetworkPolicyIngressRule{Ports: []networkingv1.NetworkPolicyPort{{Protocol: &port.Protocol, Port: &port.TargetPort}}}
	if len(i.Spec.Template.AllowedSourceRanges) == 0 || i.Status.Exposure.IsService() {
		return rule
	}
	for _, group := range []string{"ingress", "host-network"} {
		rule.From = append(rule.From, networkingv1.NetworkPolicyPeer{
			NamespaceSelector: &metav1.LabelSelector{MatchLabels: map[string]string{"policy-group.network.openshift.io/" + group: ""}},
		})
	}
	return rule
}

func (p *Provider) ensurePolicy(ctx context.Context, i *v1alpha1.ClusterInstance, want *networkingv1.NetworkPolicy) error {
	client := p.Kube.NetworkingV1().NetworkPolicies(i.Namespace)
	live, err := kit.EnsureOwned(ctx, client, kit.InstanceOwner(ctx, p.Client, i), "NetworkPolicy", want)
	if err != nil || equality.Semantic.DeepEqual(live.Spec, want.Spec) {
		return err
	}
	if err := kit.CheckFresh(ctx, p.Client, i); err != nil {
		return err
	}
	live.Spec = want.Spec
	if _, err := client.Update(ctx, live, metav1.UpdateOptions{}); err != nil {
		return fmt.Errorf("update NetworkPolicy %s: %w", want.Name, err)
	}
	decision.Log(ctx, i, "ChildRepaired", "updated NetworkPolicy "+live.Name)
	return nil
}
