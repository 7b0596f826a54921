// Package crc provides OpenShift Local VMs on KubeVirt.
package crc

import (
	"context"
	"slices"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"opdev.io/guestcluster/internal/base/hostedcluster"
	"opdev.io/guestcluster/internal/base/topology"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	instanceinformer "opdev.io/guestcluster/pkg/client/injection/informers/guestcluster/v1alpha1/clusterinstance"
	poolinformer "opdev.io/guestcluster/pkg/client/injection/informers/guestcluster/v1alpha1/clusterpool"
	bundleinformer "opdev.io/guestcluster/pkg/client/injection/informers/guestcluster/v1alpha1/crcbundle"
	"opdev.io/guestcluster/pkg/reconciler/instance/resources"
	"opdev.io/guestcluster/pkg/reconciler/internal/provider"
)

// Provider implements type crc.
type Provider struct{ provider.Base }

// Watches enqueues the pools that use a CRCBundle and the instances that wait for it or for their fix-up.
func (*Provider) Watches(ctx context.Context) []provider.Watch {
	pools, instances := poolinformer.Get(ctx).Lister(), instanceinformer.Get(ctx).Lister()
	return []provider.Watch{watchRuns(ctx, instances), {
		Informer: bundleinformer.Get(ctx).Informer(),
		Pools: func(bundle metav1.Object) []*v1alpha1.ClusterPool {
			all, _ := pools.List(labels.Everything()) // listing a cache does not fail
			return slices.DeleteFunc(all, func(pool *v1alpha1.ClusterPool) bool {
				return pool.Spec.Template.Bundle(pool.Spec.Type) != bundle.GetName()
			})
		},
		Instances: func(bundle metav1.Object) []*v1alpha1.ClusterInstance {
			all, _ := instances.List(labels.Everything())
			return slices.DeleteFunc(all, func(i *v1alpha1.ClusterInstance) bool {
				return i.Bundle() != bundle.GetName() || i.Status.Run != nil || i.IsFailed()
			})
		},
	}}
}

// Prepare selects the bundle, then reads the pull secret and the bundle SSH key.
func (p *Provider) Prepare(ctx context.Context, i *v1alpha1.ClusterInstance) (provider.Setup, error) {
	if i.Bundle() != "" && i.ChosenBundle() == nil {
		return provider.Setup{}, p.chooseBundle(ctx, i)
	}
	hosts, err := appsHosts(i)
	if err != nil {
		return provider.Setup{}, err
	}
	inputs, err := p.readInputs(ctx, i, hosts.Patterns())
	// The gather step cannot create its ConfigMap: RBAC cannot limit create to one name.
	setup := provider.Setup{Inputs: inputs, IdentityData: hosts.Data(), ConfigMaps: []*corev1.ConfigMap{resources.GatherConfigMap(i)}}
	if i.Bundle() != "" {
		setup.RoleBindings = []*rbacv1.RoleBinding{resources.CloneBinding(i)}
	}
	crc := i.Spec.Template.CRC
	if crc != nil && crc.Catalogs != "" {
		setup.IdentityData[hostedcluster.CatalogsKey] = []byte(crc.Catalogs)
	}
	equipImport(i, &setup)
	return setup, err
}

// Teardown lists the VM before its disk and its NetworkPolicy.
func (p *Provider) Teardown(i *v1alpha1.ClusterInstance) provider.Teardown {
	name := i.DerivedName()
	vm := provider.Child{Resource: topology.VirtualMachines, Kind: "VirtualMachine", Name: name, Guest: true}
	volume := provider.Child{Resource: topology.DataVolumes, Kind: "DataVolume", Name: name, Last: true}
	teardown := provider.Teardown{Children: append([]provider.Child{
		vm,
		{
			Resource: topology.VirtualMachineInstances, Kind: "VirtualMachineInstance", Name: name, Of: &vm, Guest: true,
			Lingering: p.overdueLauncher(i),
		},
		volume,
		{Resource: corev1.SchemeGroupVersion.WithResource("persistentvolumeclaims"), Kind: "PersistentVolumeClaim", Name: name, Of: &volume, Last: true},
		provider.Gathered(i),
	}, provider.CommonChildren(i)...)}
	teardown.Children = slices.Concat(teardown.Children, importChildren(i), appsChildren(i))
	teardown.Children = append(teardown.Children, provider.PolicyChild(i))
	if i.Bundle() != "" {
		teardown.Permissions = []provider.Child{
			{Resource: provider.RoleBindings, Kind: "RoleBinding", Namespace: guestcluster.BundleNamespace, Name: i.CloneBindingName()},
		}
	}
	return teardown
}
