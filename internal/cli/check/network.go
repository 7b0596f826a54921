package check

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"opdev.io/guestcluster/internal/base/hostedcluster"
	"opdev.io/guestcluster/internal/base/topology"
	"opdev.io/guestcluster/internal/cli/kubeapi"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

var metalLBPools = schema.GroupVersionResource{Group: "metallb.io", Version: "v1beta1", Resource: "ipaddresspools"}

// balancingClouds are the schemes of providerID whose cloud controller managers create load balancers.
var balancingClouds = []string{"aws", "azure", "gce", "ibm", "openstack"}

// loadBalancer only warns, because no API says whether a cluster implements load balancers.
func (c *checker) loadBalancer(ctx context.Context, spec v1alpha1.ClusterPoolSpec) {
	t, otherwise, fix := spec.Template, "choose another template.exposure.type", ""
	switch {
	case spec.Type == v1alpha1.TypeHCP && (t.HCP == nil || t.HCP.APIPublishing != v1alpha1.PublishNodePort):
		otherwise = "set template.hcp.apiPublishing to NodePort"
		fix = fmt.Sprintf(`kubectl patch clusterpool POOL -n %s --type=merge -p '{"spec":{"template":{"hcp":{"apiPublishing":"NodePort"}}}}'`, c.Namespace)
	case t.Exposure == nil || t.Exposure.Type != v1alpha1.ExposureLoadBalancer:
		return
	}
	found, err := c.suggestsLoadBalancers(ctx)
	c.recommend("Load balancer", found, err,
		"each cluster needs one, but no Service has one, and there is neither an address pool of MetalLB nor a node in a cloud; install an implementation, or "+otherwise, fix)
}

// k3sAPIPort warns of load balancers that have port 6443, which the ServiceLB of k3s takes on every node.
// MetalLB usually replaces ServiceLB, so the warning is only a note if MetalLB has addresses.
func (c *checker) k3sAPIPort(ctx context.Context, spec v1alpha1.ClusterPoolSpec) {
	balanced := spec.Template.Exposure != nil && spec.Template.Exposure.Type == v1alpha1.ExposureLoadBalancer
	hasPort := spec.Type != v1alpha1.TypeHost && topology.HasOwnPipeline(spec.Type, spec.Provisioning)
	atRisk := c.k3s && balanced && hasPort
	if !atRisk {
		return
	}
	severity := Warn
	pools, _ := kubeapi.List[metav1.TypeMeta](ctx, c.client, metalLBPools, "", "")
	if len(pools.Items) > 0 {
		severity = Note
	}
	c.add(severity, "Load balancer of k3s", "the Services for Pipeline "+v1alpha1.PipelineName(spec.Type, spec.Provisioning)+
		" have port 6443, which ServiceLB takes on every node, so the management API can become unreachable; "+
		"start k3s with --disable=servicelb and use MetalLB, or choose another template.exposure.type", "")
}

// suggestsLoadBalancers returns an error only if it found no sign of them.
func (c *checker) suggestsLoadBalancers(ctx context.Context) (bool, error) {
	pools, poolsErr := kubeapi.List[metav1.TypeMeta](ctx, c.client, metalLBPools, "", "")
	if len(pools.Items) > 0 {
		return true, nil
	}
	if c.served(ctx, metalLBPools) != nil {
		poolsErr = nil // also Forbidden, which precedes NotFound
	}
	nodes, nodesErr := kubeapi.List[struct{ Spec corev1.NodeSpec }](ctx, c.client, corev1.SchemeGroupVersion.WithResource("nodes"), "", "")
	for _, node := range nodes.Items {
		if cloud, _, _ := strings.Cut(node.Spec.ProviderID, "://"); slices.Contains(balancingClouds, cloud) {
			return true, nil
		}
	}
	services, servicesErr := kubeapi.List[struct{ Status corev1.ServiceStatus }](ctx, c.client, corev1.SchemeGroupVersion.WithResource("services"), "", "")
	for _, service := range services.Items {
		if len(service.Status.LoadBalancer.Ingress) > 0 {
			return true, nil
		}
	}
	return false, cmp.Or(servicesErr, nodesErr, poolsErr)
}

// pipelineParams has the defaults of a Pipeline, which may be of any type.
type pipelineParams struct {
	Spec struct {
		Params []struct {
			Name    string
			Default json.RawMessage
		}
	}
}

// value is that of a string param in a run for a template; empty if the Pipeline does not declare it.
func (p *pipelineParams) value(name string, t *v1alpha1.ClusterTemplate) (text string) {
	for _, param := range p.Spec.Params {
		if param.Name == name && json.Unmarshal(param.Default, &text) == nil {
			break
		}
	}
	return cmp.Or(string(t.Params[name]), text)
}

// hostedNetworks also compares the Pipeline's defaults, which the controller leaves to the step.
func (c *checker) hostedNetworks(ctx context.Context, spec v1alpha1.ClusterPoolSpec) {
	const name = "Hosted networks"
	management, err := kubeapi.Get[hostedcluster.NetworkConfig](ctx, c.client, hostedcluster.NetworkConfigs, "", "cluster")
	if c.unknown(name, err) || err != nil {
		return
	}
	// pipelines reports a Pipeline that cannot be read.
	p, _ := kubeapi.Get[pipelineParams](ctx, c.client, kubeapi.Pipelines, guestcluster.SystemNamespace, v1alpha1.PipelineName(spec.Type, spec.Provisioning))
	hcp := cmp.Or(spec.Template.HCP, &v1alpha1.HCPTemplate{})
	own := topology.HCPNetworks{
		Pods:     cmp.Or(hcp.PodCIDR, p.value(hostedcluster.PodCIDRParam, &spec.Template)),
		Services: cmp.Or(hcp.ServiceCIDR, p.value(hostedcluster.ServiceCIDRParam, &spec.Template)),
	}
	if own != (topology.HCPNetworks{}) {
		problem := own.ManagementProblem(management.Pods(), management.Spec.Services)
		c.require(name, problem == "", nil, problem, "kubectl edit clusterpool POOL -n "+c.Namespace)
	}
}
