package fetchbundle

import (
	"flag"
	"time"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/bundle"
	"opdev.io/guestcluster/pkg/steps/kube"
	"opdev.io/guestcluster/pkg/steps/step"
)

// Options are the step's flags.
type Options struct {
	bundle.Source
	// Namespace of the golden volume and the boot key.
	Namespace string
	// GoldenVolume and GoldenVolumeUID are the volume that the run has locked.
	GoldenVolume, GoldenVolumeUID string
	// VolumeDir is where it is mounted.
	VolumeDir string
	// BundleUID is the UID of the CRCBundle that owns the boot key, if one does.
	BundleUID string
	// RunUID is the UID of the PipelineRun.
	RunUID string
	// Timeout bounds the step.
	Timeout time.Duration
	// SHA256Path is a result file.
	SHA256Path string
	// Template holds additional labels and annotations. It may be nil.
	Template *v1alpha1.ClusterTemplate
}

// Bind declares the flags.
func (o *Options) Bind(flags *flag.FlagSet) {
	o.Source.Bind(flags)
	o.BindChecksum(flags)
	step.Required(flags, &o.Namespace, "namespace", "namespace of the golden volume")
	step.Required(flags, &o.GoldenVolume, "golden-volume", "name of the golden volume")
	step.Required(flags, &o.GoldenVolumeUID, "golden-volume-uid", "UID of the golden volume")
	step.Required(flags, &o.VolumeDir, "volume-dir", "where the golden volume is mounted")
	flags.StringVar(&o.BundleUID, "bundle-uid", "", "UID of the CRCBundle")
	step.Required(flags, &o.RunUID, "run-uid", "UID of the PipelineRun")
	flags.DurationVar(&o.Timeout, "timeout", 0, "how long the step may take")
	flags.StringVar(&o.SHA256Path, "sha256-path", "", "result file")
	kube.BindTemplate(flags, &o.Template)
	step.BindFailure(flags)
}

func (o *Options) validate() error {
	if o.Timeout <= 0 {
		return step.UserError("timeout must be a positive duration such as 2h")
	}
	return o.Source.Validate()
}
