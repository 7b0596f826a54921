package hypershift

import (
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/resource"

	"opdev.io/guestcluster/test/rig/standins/faults"
)

// The operator accepts any size (HO nodepool/kubevirt/kubevirt.go, PlatformValidation),
// so no condition names it. Both limits are from cmd/nodepool/kubevirt/create.go: Validate
// refuses a smaller disk. Memory has no limit there; this is the value of DefaultOptions.
var minMemory, minDisk = resource.MustParse("4Gi"), resource.MustParse("16Gi")

// canJoin reports whether a NodePool's VMs boot, pull their images and register.
func canJoin(p *nodePool, cluster *hostedCluster, told faults.Faults) bool {
	below := func(size *resource.Quantity, limit resource.Quantity) bool { return size != nil && size.Cmp(limit) < 0 }
	vm := p.Spec.Platform.Kubevirt
	switch {
	case below(vm.Compute.Memory, minMemory), below(vm.RootVolume.Persistent.Size, minDisk), archProblem(p, cluster) != "":
		return false
	// api/hypershift/v1beta1/hostedcluster_types.go, AdditionalTrustBundle.
	case told.Has(faults.PrivateCA) && cluster.Spec.TrustBundle.Name == "":
		return false
	}
	return !told.Has(faults.ProxyOnly) || cluster.Spec.proxiesOnlyOutside()
}

// proxiesOnlyOutside reports whether nodes use a proxy, but not for their own control plane.
func (s clusterSpec) proxiesOnlyOutside() bool {
	proxy := s.Configuration.Proxy
	// HO nodepool/apiserver-haproxy/haproxy.go, apiServerProxyConfig.
	api := slices.ContainsFunc(slices.Concat(s.Networking.Cluster, s.Networking.Service), func(n network) bool {
		return strings.Contains(proxy.NoProxy, n.CIDR)
	})
	// HO nodepool/token.go, ignConfig, proxies the request to the ignition Route, and
	// support/globalconfig/proxy.go, defaultProxyStatus, does not exempt its domain.
	ignition := slices.ContainsFunc(strings.Split(proxy.NoProxy, ","), func(entry string) bool {
		return entry != "" && strings.HasSuffix("."+s.DNS.BaseDomain, entry)
	})
	return proxy.HTTPSProxy != "" && api && ignition && s.exemptsNodePort()
}

// exemptsNodePort reports whether kubelets reach a node port directly. Their kubeconfig has its address
// (CPO v2/kas/kubeconfig.go, adaptBootstrapKubeconfigSecret), which defaultProxyStatus does not exempt.
func (s clusterSpec) exemptsNodePort() bool {
	address := s.published(apiServer).Strategy.NodePort.Address
	return address == "" || slices.ContainsFunc(strings.Split(s.Configuration.Proxy.NoProxy, ","), func(entry string) bool {
		return entry == address || within(entry, address)
	})
}

// archProblem follows HO nodepool/nodepool_controller.go, validateHCPayloadSupportsNodePoolCPUArch.
func archProblem(p *nodePool, cluster *hostedCluster) string {
	payload := archOf(cluster.Spec.Release.Image)
	if p.Spec.Arch == "" || payload == "Multi" || strings.EqualFold(payload, p.Spec.Arch) {
		return ""
	}
	return fmt.Sprintf("a release for %s cannot run on %s nodes", payload, p.Spec.Arch)
}
