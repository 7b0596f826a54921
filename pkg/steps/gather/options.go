package gather

import (
	"flag"
	"time"

	"opdev.io/guestcluster/pkg/steps/kube"
	"opdev.io/guestcluster/pkg/steps/step"
)

// Options are the step's flags.
type Options struct {
	// Owner is the ClusterInstance that owns the ConfigMap.
	Owner kube.Owner
	// Name is that of the VirtualMachine and the DataVolume.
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
	step.Required(flags, &o.Name, "name", "name of the VirtualMachine and the DataVolume")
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
