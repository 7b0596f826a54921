package createhostedcluster

import (
	"flag"
	"slices"
	"time"

	hyperv1 "github.com/openshift/hypershift/api/hypershift/v1beta1"
	"github.com/openshift/hypershift/api/util/ipnet"

	"opdev.io/guestcluster/pkg/steps/kube"
	"opdev.io/guestcluster/pkg/steps/step"
)

// maxNamespace is how long the name of a namespace may be.
const maxNamespace = 63

// Options are the step's flags.
type Options struct {
	// Owner is the ClusterInstance that owns the HostedCluster.
	Owner kube.Owner
	// HostedCluster is its name.
	HostedCluster string
	// ReleaseImage is the OpenShift release.
	ReleaseImage string
	// APIHost is the external host of the API, ServingSecret the certificate for it.
	APIHost, ServingSecret string
	// IdentitySecret holds pull secret, SSH key and mirrors; IdentityDir is where it is mounted.
	IdentitySecret, IdentityDir string
	// SSHKey is true when the identity has one for the nodes, else empty.
	SSHKey string
	// AvailabilityPolicy is SingleReplica or HighlyAvailable, of the control plane.
	AvailabilityPolicy string
	// StorageClass of etcd; empty is the cluster's default.
	StorageClass string
	// ClusterNetwork and ServiceNetwork are the guest's, in CIDR notation.
	ClusterNetwork, ServiceNetwork string
	// APIPublishing is LoadBalancer or NodePort; empty is LoadBalancer.
	APIPublishing string
	// Timeout is how long to wait for the control plane.
	Timeout time.Duration

	// nodePortAddress comes from the identity Secret, and is empty with a load balancer.
	nodePortAddress string
}

// Bind declares the flags.
func (o *Options) Bind(flags *flag.FlagSet) {
	o.Owner.Bind(flags)
	step.Required(flags, &o.HostedCluster, "hosted-cluster", "name of the HostedCluster")
	flags.StringVar(&o.ReleaseImage, "release-image", "", "image of the OpenShift release")
	step.Required(flags, &o.APIHost, "api-host", "external host of the guest API")
	step.Required(flags, &o.ServingSecret, "serving-secret", "Secret with the certificate for that host")
	step.Required(flags, &o.IdentitySecret, "identity-secret", "Secret with pull secret and SSH key")
	step.Required(flags, &o.IdentityDir, "identity-dir", "where the identity Secret is mounted")
	flags.StringVar(&o.SSHKey, "ssh-key", "", "true if the identity Secret has an SSH key for the nodes")
	flags.StringVar(&o.AvailabilityPolicy, "availability-policy", "", "SingleReplica or HighlyAvailable")
	flags.StringVar(&o.StorageClass, "storage-class", "", "StorageClass of etcd")
	flags.StringVar(&o.ClusterNetwork, "cluster-network", "", "network of the guest's pods")
	flags.StringVar(&o.ServiceNetwork, "service-network", "", "network of the guest's Services")
	step.OptionalFunc(flags, "api-publishing", "how nodes reach the API: LoadBalancer (default) or NodePort", func(value string) error {
		o.APIPublishing = value
		return nil
	})
	flags.DurationVar(&o.Timeout, "timeout", 0, "how long to wait for the control plane")
	step.BindFailure(flags)
}

func (o *Options) validate() error {
	if o.ReleaseImage == "" {
		return step.UserError("there is no release to install: set template.releaseImage")
	}
	if name := o.controlPlane(); len(name) > maxNamespace {
		return step.UserError("HyperShift would run the control plane in namespace %s, which has %d characters (the limit is %d): use a namespace or a hosted-cluster with a shorter name",
			name, len(name), maxNamespace)
	}
	if o.SSHKey != "" && o.SSHKey != "true" {
		return step.UserError("ssh-key %q must be true or empty", o.SSHKey)
	}
	if p := hyperv1.AvailabilityPolicy(o.AvailabilityPolicy); p != hyperv1.SingleReplica && p != hyperv1.HighlyAvailable {
		return step.UserError("availability-policy %q must be SingleReplica or HighlyAvailable", o.AvailabilityPolicy)
	}
	for _, cidr := range []string{o.ClusterNetwork, o.ServiceNetwork} {
		if _, err := ipnet.ParseCIDR(cidr); err != nil {
			return step.UserError("cluster-network and service-network must be networks such as 10.132.0.0/14: %w", err)
		}
	}
	if !slices.Contains([]string{"", string(hyperv1.LoadBalancer), string(hyperv1.NodePort)}, o.APIPublishing) {
		return step.UserError("api-publishing %q must be LoadBalancer or NodePort", o.APIPublishing)
	}
	if o.Timeout <= 0 {
		return step.UserError("timeout must be a positive duration such as 20m")
	}
	return nil
}

// controlPlane is the namespace that HyperShift makes for the control plane.
func (o *Options) controlPlane() string { return o.Owner.Namespace + "-" + o.HostedCluster }
