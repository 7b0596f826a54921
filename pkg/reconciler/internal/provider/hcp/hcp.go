// Package hcp provides HyperShift hosted clusters whose nodes are KubeVirt VMs.
package hcp

import (
	"context"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	namespaceinformer "knative.dev/pkg/client/injection/kube/informers/core/v1/namespace"

	"opdev.io/guestcluster/internal/base/hostedcluster"
	"opdev.io/guestcluster/internal/base/topology"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	instanceinformer "opdev.io/guestcluster/pkg/client/injection/informers/guestcluster/v1alpha1/clusterinstance"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/instance/resources"
	"opdev.io/guestcluster/pkg/reconciler/internal/provider"
)

// Provider implements type hcp.
type Provider struct{ provider.Base }

// Watches enqueues an instance when its control-plane namespace, which holds the Route, changes.
func (*Provider) Watches(ctx context.Context) []provider.Watch {
	instances := instanceinformer.Get(ctx).Lister()
	return []provider.Watch{{
		Informer: namespaceinformer.Get(ctx).Informer(),
		Network:  true,
		Instances: func(namespace metav1.Object) []*v1alpha1.ClusterInstance {
			if !strings.Contains(namespace.GetName(), "-gc-") {
				return nil
			}
			all, _ := instances.List(labels.Everything()) // listing a cache does not fail
			return slices.DeleteFunc(all, func(i *v1alpha1.ClusterInstance) bool {
				return i.Spec.Type != v1alpha1.TypeHCP || i.ControlPlaneNamespace() != namespace.GetName()
			})
		},
	}}
}

// CheckNamespace rejects a name that is too long for HyperShift.
func (*Provider) CheckNamespace(name string) v1alpha1.Verdict {
	if problem := plan.HostedNamespaceProblem(name); problem != "" {
		return v1alpha1.Verdict{Reason: v1alpha1.ReasonNamespaceNameTooLong, Message: problem}
	}
	return provider.Allowed()
}

// PoolInputs reads the pull secret and the nodes' SSH key.
func (p *Provider) PoolInputs(ctx context.Context, pool *v1alpha1.ClusterPool) (*plan.PoolInputs, error) {
	pullSecret, err := p.PullSecret(ctx, pool.Namespace, &pool.Spec.Template)
	if err != nil {
		return nil, err
	}
	key, err := p.nodeSSHKey(ctx, pool.Namespace, pool.Spec.Template.HCPWorkerSSHKeyRef)
	return &plan.PoolInputs{Hosted: true, PullSecret: pullSecret, NodeSSHKey: key.Stored}, err
}

// Prepare reads the inputs and adds the serving certificate and the trusted CA.
func (p *Provider) Prepare(ctx context.Context, i *v1alpha1.ClusterInstance) (provider.Setup, error) {
	inputs, err := p.hostedInputs(ctx, i)
	if err != nil {
		return provider.Setup{}, err
	}
	setup := provider.Setup{Inputs: inputs, DerivedSecret: resources.ServingSecret}
	setup.ConfigMaps = []*corev1.ConfigMap{resources.GatherConfigMap(i)}
	if i.Spec.Template.TrustedCARef != nil {
		setup.DerivedConfigMap = trustedCA
	}
	if inputs != nil { // otherwise the identity Secret exists
		setup.IdentityData, err = p.networkKeys(ctx, i)
	}
	hcp := i.Spec.Template.HCP
	hasCatalogs := hcp != nil && hcp.Catalogs != ""
	if hasCatalogs && setup.IdentityData != nil {
		setup.IdentityData[hostedcluster.CatalogsKey] = []byte(hcp.Catalogs)
	}
	return setup, err
}

// EnsureNetwork routes to HyperShift's Service while the control-plane namespace exists.
func (p *Provider) EnsureNetwork(ctx context.Context, i *v1alpha1.ClusterInstance) error {
	namespace, err := p.Namespaces.Get(i.ControlPlaneNamespace())
	if apierrors.IsNotFound(err) || (err == nil && namespace.DeletionTimestamp != nil) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("read control-plane namespace: %w", err)
	}
	return p.Target(ctx, i).EnsureRoute(ctx, resources.HostedRoute(i, provider.EndpointHost(i)))
}

// Teardown keeps the objects that HyperShift reads until the hosted cluster is gone.
func (p *Provider) Teardown(i *v1alpha1.ClusterInstance) provider.Teardown {
	children := append([]provider.Child{
		{Resource: topology.HostedClusters, Kind: "HostedCluster", Name: i.HostedClusterName(), Guest: true, Lingering: deletionError},
		{Resource: topology.NodePools, Kind: "NodePool", Name: i.HostedClusterName(), Guest: true},
	}, provider.Credentials(i, true)...)
	if i.Spec.Template.TrustedCARef != nil {
		children = append(children, provider.Child{Resource: provider.ConfigMaps, Kind: "ConfigMap", Name: hostedcluster.TrustedCAName(i.HostedClusterName()), Last: true})
	}
	serving := provider.Child{Resource: provider.Secrets, Kind: "Secret", Name: i.ServingSecretName(), Last: true}
	return provider.Teardown{Children: append(children, serving, provider.Gathered(i)), Awaited: p.controlPlaneLeft(i)}
}
