package createdatavolume

import (
	"flag"
	"net/url"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"

	"opdev.io/guestcluster/pkg/steps/kube"
	"opdev.io/guestcluster/pkg/steps/step"
)

// Options are the step's flags.
type Options struct {
	// Owner is the ClusterInstance that owns the disk.
	Owner kube.Owner
	// Name of the DataVolume.
	Name string
	// SourceNamespace and SourceVolume name the golden volume to clone; or else
	// SourceURL is the disk image to import.
	SourceNamespace, SourceVolume, SourceURL string
	// SourceCA names a ConfigMap with certificates for SourceURL, and SourceLogin a Secret with its login. Both may be empty.
	SourceCA, SourceLogin string
	// Size of the disk.
	Size string
	// StorageClass of the disk; empty is that of its source, or the cluster's default.
	StorageClass string
	// Timeout is how long to wait until the disk is usable.
	Timeout time.Duration
}

// Bind declares the flags.
func (o *Options) Bind(flags *flag.FlagSet) {
	o.Owner.Bind(flags)
	step.Required(flags, &o.Name, "name", "name of the DataVolume")
	flags.StringVar(&o.SourceNamespace, "source-namespace", "", "namespace of the golden volume")
	flags.StringVar(&o.SourceVolume, "source-volume", "", "golden volume to clone")
	flags.StringVar(&o.SourceURL, "source-url", "", "disk image to import instead")
	step.OptionalFunc(flags, "source-ca", "ConfigMap with the certificates that the import trusts", func(value string) error {
		o.SourceCA = value
		return nil
	})
	step.OptionalFunc(flags, "source-login", "Secret with the login of the import", func(value string) error {
		o.SourceLogin = value
		return nil
	})
	flags.StringVar(&o.Size, "size", "", "size of the disk")
	flags.StringVar(&o.StorageClass, "storage-class", "", "StorageClass of the disk")
	flags.DurationVar(&o.Timeout, "timeout", 0, "how long to wait until the disk is usable")
	step.BindFailure(flags)
}

func (o *Options) validate() error {
	if size, err := resource.ParseQuantity(o.Size); err != nil || size.Sign() <= 0 {
		return step.UserError("size %q must be a positive quantity such as 80Gi", o.Size)
	}
	if o.Timeout <= 0 {
		return step.UserError("timeout must be a positive duration such as 20m")
	}
	return o.validateSource()
}

func (o *Options) validateSource() error {
	switch clone := o.SourceVolume != ""; {
	case clone && o.SourceURL != "":
		return step.UserError("specify a volume to clone or an image to import, not both")
	case clone && o.SourceNamespace == "":
		return step.UserError("source-volume %s needs a source-namespace", o.SourceVolume)
	case clone:
		return nil
	case o.SourceURL == "":
		return step.UserError("the disk has no source: set template.crcVersion, or template.releaseImage to the URL of a disk image")
	}
	u, err := url.Parse(o.SourceURL)
	switch {
	case err != nil || u.Host == "" || (u.Scheme != "https" && u.Scheme != "http" && u.Scheme != "docker"):
		return step.UserError("the disk image must be an https://, http:// or docker:// URL")
	case u.User != nil:
		return step.UserError("the URL of the disk image contains credentials, which anyone who can read the pool would see: use a URL without credentials")
	case strings.HasSuffix(u.Path, ".crcbundle"):
		return step.UserError("%s is a bundle, not a disk image: set template.crcVersion, or serve the crc.qcow2 that it contains", o.SourceURL)
	}
	return nil
}
