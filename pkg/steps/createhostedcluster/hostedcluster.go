package createhostedcluster

import (
	configv1 "github.com/openshift/api/config/v1"
	hyperv1 "github.com/openshift/hypershift/api/hypershift/v1beta1"
	"github.com/openshift/hypershift/api/util/ipnet"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"opdev.io/guestcluster/pkg/steps/virt/hosted"
)

// Build is the HostedCluster of these options. HyperShift's defaulting webhook
// is off by default, so all is said here; infraID and clusterID are the
// operator's. Without annotation cleanup-cloud-resources a deletion does not ask
// the guest: its volumes and load balancers live in the namespace that goes.
func (o *Options) Build(mirrors []hyperv1.ImageContentSource) *hyperv1.HostedCluster {
	return &hyperv1.HostedCluster{
		APIVersion: hyperv1.GroupVersion.String(), Kind: "HostedCluster",
		ObjectMeta: o.Owner.Meta(o.HostedCluster),
		Spec: hyperv1.HostedClusterSpec{
			Release:                      hyperv1.Release{Image: o.ReleaseImage},
			PullSecret:                   corev1.LocalObjectReference{Name: o.IdentitySecret},
			SSHKey:                       o.sshKey(),
			ControllerAvailabilityPolicy: hyperv1.AvailabilityPolicy(o.AvailabilityPolicy),
			// What runs on the nodes runs once: a second ingress would never fit on a single node.
			InfrastructureAvailabilityPolicy: hyperv1.SingleReplica,
			OLMCatalogPlacement:              hyperv1.ManagementOLMCatalogPlacement,
			IssuerURL:                        "https://kubernetes.default.svc",
			Platform: hyperv1.PlatformSpec{
				Type:     hyperv1.KubevirtPlatform,
				Kubevirt: &hyperv1.KubevirtPlatformSpec{BaseDomainPassthrough: ptr.To(true)},
			},
			Networking:          o.networking(),
			Etcd:                o.etcd(),
			Services:            o.services(),
			Configuration:       &hyperv1.ClusterConfiguration{APIServer: o.apiServer()},
			ImageContentSources: mirrors,
			Labels:              hosted.PodLabels(o.Owner),
			Tolerations:         o.Owner.VMTolerations(),
		},
	}
}

func (o *Options) sshKey() corev1.LocalObjectReference {
	if o.SSHKey == "" {
		return corev1.LocalObjectReference{}
	}
	return corev1.LocalObjectReference{Name: o.IdentitySecret}
}

func (o *Options) networking() hyperv1.ClusterNetworking {
	pods, _ := ipnet.ParseCIDR(o.ClusterNetwork) // validate has seen both
	services, _ := ipnet.ParseCIDR(o.ServiceNetwork)
	return hyperv1.ClusterNetworking{
		NetworkType:    hyperv1.OVNKubernetes,
		ClusterNetwork: []hyperv1.ClusterNetworkEntry{{CIDR: *pods}},
		ServiceNetwork: []hyperv1.ServiceNetworkEntry{{CIDR: *services}},
	}
}

func (o *Options) etcd() hyperv1.EtcdSpec {
	volume := &hyperv1.PersistentVolumeEtcdStorageSpec{Size: ptr.To(hyperv1.DefaultPersistentVolumeEtcdStorageSize)}
	if o.StorageClass != "" {
		volume.StorageClassName = &o.StorageClass
	}
	return hyperv1.EtcdSpec{
		ManagementType: hyperv1.Managed,
		Managed: &hyperv1.ManagedEtcdSpec{Storage: hyperv1.ManagedEtcdStorageSpec{
			Type: hyperv1.PersistentVolumeEtcdStorage, PersistentVolume: volume,
		}},
	}
}

// services: nodes reach the API by a load balancer or a node port. A Route would
// need a router for each cluster, and a load balancer in front of that.
func (o *Options) services() []hyperv1.ServicePublishingStrategyMapping {
	publish := func(service hyperv1.ServiceType, kind hyperv1.PublishingStrategyType) hyperv1.ServicePublishingStrategyMapping {
		return hyperv1.ServicePublishingStrategyMapping{Service: service, ServicePublishingStrategy: hyperv1.ServicePublishingStrategy{Type: kind}}
	}
	api := publish(hyperv1.APIServer, hyperv1.LoadBalancer)
	if o.nodePortAddress != "" {
		api.Type, api.NodePort = hyperv1.NodePort, &hyperv1.NodePortPublishingStrategy{Address: o.nodePortAddress}
	}
	return []hyperv1.ServicePublishingStrategyMapping{
		api,
		publish(hyperv1.OAuthServer, hyperv1.Route),
		publish(hyperv1.Konnectivity, hyperv1.Route),
		publish(hyperv1.Ignition, hyperv1.Route),
	}
}

// apiServer lets the API answer at the instance's external host with a
// certificate of the controller's making.
func (o *Options) apiServer() *configv1.APIServerSpec {
	return &configv1.APIServerSpec{
		Audit: configv1.Audit{Profile: configv1.DefaultAuditProfileType},
		ServingCerts: configv1.APIServerServingCerts{NamedCertificates: []configv1.APIServerNamedServingCert{{
			Names: []string{o.APIHost}, ServingCertificate: configv1.SecretNameReference{Name: o.ServingSecret},
		}}},
	}
}
