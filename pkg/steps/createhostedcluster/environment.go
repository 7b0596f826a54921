package createhostedcluster

import (
	"errors"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"

	configv1 "github.com/openshift/api/config/v1"
	hyperv1 "github.com/openshift/hypershift/api/hypershift/v1beta1"
	corev1 "k8s.io/api/core/v1"

	"opdev.io/guestcluster/internal/base/egress"
	"opdev.io/guestcluster/internal/base/hostedcluster"
	"opdev.io/guestcluster/pkg/steps/step"
)

// nodeLocalAPI is the address at which HyperShift serves the API on each node.
const nodeLocalAPI = "172.20.0.1"

// desired builds the HostedCluster with the settings in the identity Secret.
func (o *Options) desired() (*hyperv1.HostedCluster, error) {
	mirrors, err := readMirrors(o.IdentityDir)
	if err != nil {
		return nil, err
	}
	config, err := egress.Load(o.IdentityDir)
	pods, podsErr := o.readNetworks(hostedcluster.PodNetworksKey)
	services, servicesErr := o.readNetworks(hostedcluster.ServiceNetworksKey)
	if err := errors.Join(err, podsErr, servicesErr); err != nil {
		return nil, step.InfraError("read identity: %w", err)
	}
	if err := o.checkOverlap(slices.Concat(pods, services)); err != nil {
		return nil, err
	}
	cluster := o.Build(mirrors)
	o.setEgress(&cluster.Spec, config, pods)
	return cluster, nil
}

func (o *Options) readNetworks(key string) ([]string, error) {
	text, err := os.ReadFile(filepath.Join(o.IdentityDir, key))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return strings.Fields(string(text)), err
}

// checkOverlap rejects guest networks that would hide the nodes' own addresses,
// which are pod addresses of the management cluster, or its DNS Service.
func (o *Options) checkOverlap(management []string) error {
	for _, guest := range []struct{ param, cidr string }{{"cluster-network", o.ClusterNetwork}, {"service-network", o.ServiceNetwork}} {
		ours, _ := netip.ParsePrefix(guest.cidr) // checked by validate
		for _, cidr := range management {
			if theirs, err := netip.ParsePrefix(cidr); err == nil && ours.Overlaps(theirs) {
				return step.UserError("%[1]s %[2]s overlaps %[3]s of the management cluster: set %[1]s in Pipeline provision-hcp to an unused network", guest.param, guest.cidr, cidr)
			}
		}
	}
	return nil
}

func (o *Options) setEgress(spec *hyperv1.HostedClusterSpec, config egress.Config, nodeNetworks []string) {
	proxy := &configv1.ProxySpec{}
	// With noProxy "*" HyperShift would still send API traffic to the proxy.
	if config.HasProxy() && config.NoProxy() != "*" {
		// The ingress domain holds the ignition, konnectivity and OAuth Routes. Nodes forward
		// API traffic directly only if noProxy itself names their address or a guest network.
		_, domain, _ := strings.Cut(o.APIHost, ".")
		direct := append([]string{"." + domain, nodeLocalAPI, o.ClusterNetwork, o.ServiceNetwork}, nodeNetworks...)
		proxy.HTTPProxy, proxy.HTTPSProxy, proxy.NoProxy = config.Proxy.HTTPProxy, config.Proxy.HTTPSProxy, config.NoProxy(direct...)
		spec.Configuration.Proxy = proxy
	}
	if len(config.TrustedCA) > 0 {
		// Nodes trust additionalTrustBundle; the guest's operators trust the proxy's trustedCA.
		proxy.TrustedCA.Name = hostedcluster.TrustedCAName(o.HostedCluster)
		spec.AdditionalTrustBundle = &corev1.LocalObjectReference{Name: proxy.TrustedCA.Name}
		spec.Configuration.Proxy = proxy
	}
}
