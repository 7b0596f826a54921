package gather

import (
	"flag"
	"time"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/kube"
	"opdev.io/guestcluster/pkg/steps/step"
)

// Options are the step's flags.
type Options struct {
	// Owner is the ClusterInstance that owns the ConfigMap.
	Owner kube.Owner
	// Type is that of the instance. Empty means crc.
	Type v1alpha1.ClusterType
	// Name is that of the VirtualMachine and the DataVolume, or of the HostedCluster and the NodePool.
	Name string
	// IdentityDir is where the instance's identity Secret is mounted.
	IdentityDir string
	// KubeconfigSecret is the Secret that keeps the pinned host key.
	KubeconfigSecret string
	// ConfigMap is the name of what is written.
	ConfigMap string
	// Timeout bounds the whole step.
	Timeout time.Duration
	// ConfigMapPath is a result file.
	ConfigMapPath string
}

// Bind declares the flags.
func (o *Options) Bind(flags *flag.FlagSet) {
	o.Owner.Bind(flags)
	step.OptionalFunc(flags, "type", "type of the instance: crc, hcp or pod", func(value string) error {
		o.Type = v1alpha1.ClusterType(value)
		return nil
	})
	step.Required(flags, &o.Name, "name", "name of the guest's objects")
	flags.StringVar(&o.IdentityDir, "identity-dir", "", "where the identity Secret is mounted")
	step.Required(flags, &o.KubeconfigSecret, "kubeconfig-secret", "Secret that stores the pinned host key")
	step.Required(flags, &o.ConfigMap, "configmap", "ConfigMap to write")
	flags.DurationVar(&o.Timeout, "timeout", 0, "how long the step may take")
	flags.StringVar(&o.ConfigMapPath, "configmap-path", "", "result file")
	step.BindFailure(flags)
}

func (o *Options) validate() error {
	if o.Timeout <= 0 {
		return step.UserError("timeout must be a positive duration such as 80s")
	}
	return nil
}
