package provider

import (
	"context"

	"github.com/tektoncd/pipeline/pkg/apis/pipeline"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
)

// PolicyChild is the instance's NetworkPolicy, which outlasts the guest that it isolates.
func PolicyChild(i *v1alpha1.ClusterInstance) Child {
	return Child{Resource: networkingv1.SchemeGroupVersion.WithResource("networkpolicies"), Kind: "NetworkPolicy", Name: i.DerivedName(), Last: true}
}

// StepsRule admits the pods of the instance's runs.
func StepsRule(i *v1alpha1.ClusterInstance) networkingv1.NetworkPolicyIngressRule {
	steps := &metav1.LabelSelector{
		MatchLabels:      map[string]string{guestcluster.InstanceUIDLabel: string(i.UID)},
		MatchExpressions: []metav1.LabelSelectorRequirement{{Key: pipeline.PipelineRunLabelKey, Operator: metav1.LabelSelectorOpExists}},
	}
	return networkingv1.NetworkPolicyIngressRule{From: []networkingv1.NetworkPolicyPeer{{PodSelector: steps}}}
}

// ServiceRule opens the port of a Service. With source ranges it admits only routers, or any pod
// could bypass the ranges through the Service. No selector matches a load balancer.
func ServiceRule(i *v1alpha1.ClusterInstance, service *corev1.Service) networkingv1.NetworkPolicyIngressRule {
	port := service.Spec.Ports[0]
	rule := networkingv1.NetworkPolicyIngressRule{Ports: []networkingv1.NetworkPolicyPort{{Protocol: &port.Protocol, Port: &port.TargetPort}}}
	if !plan.AdmitsOnlyRouters(i) {
		return rule
	}
	for _, group := range []string{"ingress", "host-network"} {
		rule.From = append(rule.From, networkingv1.NetworkPolicyPeer{
			NamespaceSelector: &metav1.LabelSelector{MatchLabels: map[string]string{"policy-group.network.openshift.io/" + group: ""}},
		})
	}
	return rule
}

// EnsurePolicy creates or repairs a NetworkPolicy of the instance.
func (b *Base) EnsurePolicy(ctx context.Context, i *v1alpha1.ClusterInstance, want *networkingv1.NetworkPolicy) error {
	client := b.Kube.NetworkingV1().NetworkPolicies(i.Namespace)
	live, err := kit.EnsureOwned(ctx, client, kit.InstanceOwner(ctx, b.Client, i), "NetworkPolicy", want)
	if err != nil {
		return err
	}
	fix := func(live *networkingv1.NetworkPolicy) *networkingv1.NetworkPolicy {
		return &networkingv1.NetworkPolicy{TypeMeta: live.TypeMeta, ObjectMeta: live.ObjectMeta, Spec: want.Spec}
	}
	write := func(fixed *networkingv1.NetworkPolicy) (*networkingv1.NetworkPolicy, error) {
		err := kit.CheckFresh(ctx, b.Client, i)
		if err != nil {
			return nil, err
		}
		return client.Update(ctx, fixed, metav1.UpdateOptions{})
	}
	_, err = kit.Repair(ctx, b.Repairs, kit.Child{Owner: i, Kind: "NetworkPolicy", Name: want.Name, Tolerant: true}, live, fix, write)
	return err
}
