package createdatavolume

import (
	"context"
	"flag"
	"fmt"
	"io"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/rest"
	"k8s.io/utils/ptr"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/steps/bundle"
	"opdev.io/guestcluster/pkg/steps/kube"
	"opdev.io/guestcluster/pkg/steps/step"
	"opdev.io/guestcluster/pkg/steps/virt"
)

// Creator is the step.
type Creator struct {
	Options
	Clients virt.Clients
	// Sources are the claims in the namespace of the golden volume.
	Sources  *kube.Objects[corev1.PersistentVolumeClaim]
	Progress io.Writer
	// Pause is the back-off between looks, Now the clock.
	Pause wait.Backoff
	Now   func() time.Time

	disks    *virt.Disks
	log      *virt.Log
	patience virt.Patience
	// seen says that the DataVolume was there, so that its absence is a loss.
	seen bool
}

// Command is the step as a subcommand.
func Command() step.Command {
	return step.Command{
		Name:  "create-datavolume",
		Short: "create the root disk of an instance and wait until a VM can use it",
		New: func(flags *flag.FlagSet, progress io.Writer) step.Runner {
			c := &Creator{Progress: progress, Pause: virt.Pause(), Now: time.Now}
			c.Bind(flags)
			return kube.Connected(c, c.connect)
		},
	}
}

func (c *Creator) connect(config *rest.Config) (err error) {
	if c.Clients, err = virt.NewClients(config, c.Owner.Namespace); err != nil {
		return err
	}
	c.Sources, err = kube.NewObjects[corev1.PersistentVolumeClaim](config, virt.ClaimsResource, c.SourceNamespace)
	return err
}

// Run makes the DataVolume, or adopts it, and waits until it is usable.
func (c *Creator) Run(ctx context.Context) error {
	if err := c.validate(); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, c.Timeout)
	defer cancel()
	warnings := &virt.Warnings{Events: c.Clients.Events, Now: c.Now}
	c.disks = &virt.Disks{Clients: c.Clients, Owner: c.Owner, Warnings: warnings}
	c.log = &virt.Log{Out: c.Progress, Now: c.Now}
	c.patience = virt.Patience{Now: c.Now, Timeout: c.Timeout}
	c.log.Say("source", origin(c.source()))
	if strings.HasPrefix(c.SourceURL, "http://") {
		fmt.Fprintln(c.Progress, "warning: http:// has no integrity protection, so the disk image can be replaced in transit; use https://")
	}
	err := step.Retry(ctx, c.Pause, c.Progress, c.look)
	return c.log.Explain(ctx, err, warnings)
}

// look takes one step towards a usable disk.
func (c *Creator) look(ctx context.Context) error {
	disk, err := c.disks.Look(ctx, c.Name)
	switch {
	case err != nil:
		return err
	case disk.Missing && c.seen:
		return step.InfraError("DataVolume %s/%s was deleted while it was being populated, either directly or because there is no ClusterInstance %s with UID %s",
			c.Owner.Namespace, c.Name, c.Owner.Name, c.Owner.UID)
	case disk.Missing:
		golden, err := c.golden(ctx)
		if err != nil {
			return err
		}
		return c.create(ctx, golden)
	}
	if disk.Volume != nil && !disk.Leaving {
		c.seen = true
		if found, wanted := origin(disk.Volume.Spec.Source), origin(c.source()); found != wanted {
			return step.UserError("DataVolume %s/%s exists and was created from %s, not from %s: delete it", c.Owner.Namespace, c.Name, found, wanted)
		}
	}
	c.log.Wait("disk", disk.Words(), disk.WithCause())
	if disk.Usable {
		return nil
	}
	if err := c.patience.Bear(disk.Trouble); err != nil {
		return err
	}
	return step.ErrAgain
}

// golden is the source; a nil one may not be read, and is for CDI to judge. It
// refuses one that nobody has finished, after somebody deleted its CRCBundle: CDI
// would clone an empty disk. It refuses a disk smaller than its source, which CDI
// tells only when a machine waits for it.
func (c *Creator) golden(ctx context.Context) (*corev1.PersistentVolumeClaim, error) {
	if c.SourceVolume == "" {
		return nil, nil
	}
	claim, err := c.Sources.Get(ctx, c.SourceVolume)
	missing := apierrors.IsNotFound(err)
	switch {
	case apierrors.IsForbidden(err):
		return nil, nil
	case err != nil && !missing:
		return nil, kube.Classify("read the golden volume", err, virt.Hint)
	case c.SourceNamespace == guestcluster.BundleNamespace && (missing || claim.DeletionTimestamp != nil || !bundle.Sealed(claim)):
		return nil, step.InfraError("golden volume %s/%s is missing or not finished: its CRCBundle was deleted after the run started; recreate the instance when the new one is Ready (a pool does so automatically)",
			c.SourceNamespace, c.SourceVolume)
	case missing:
		return nil, nil
	}
	least, size := claim.Spec.Resources.Requests[corev1.ResourceStorage], resource.MustParse(c.Size)
	if size.Cmp(least) >= 0 {
		return claim, nil
	}
	return nil, step.UserError("a disk of %s is smaller than its golden volume %s/%s, which has %s: raise template.rootVolumeSize to %s or more",
		size.String(), c.SourceNamespace, c.SourceVolume, least.String(), least.String())
}

func (c *Creator) create(ctx context.Context, golden *corev1.PersistentVolumeClaim) error {
	volume := c.Build()
	if c.StorageClass == "" && golden != nil && ptr.Deref(golden.Spec.StorageClassName, "") != "" {
		// CDI has a default of its own for machines. In another driver's class it
		// would copy the whole disk instead of letting the storage clone it.
		volume.Spec.Storage.StorageClassName = golden.Spec.StorageClassName
	}
	_, err := c.Clients.DataVolumes.Create(ctx, volume)
	if err == nil {
		c.seen = true
		fmt.Fprintf(c.Progress, "created DataVolume %s/%s of size %s\n", c.Owner.Namespace, c.Name, c.Size)
		return step.ErrAgain
	}
	if strings.Contains(err.Error(), "clone source namespace") { // CDI's webhook answers 422, not 403
		return step.UserError("create DataVolume: %w; the ServiceAccount of the run needs create on datavolumes/source (cdi.kubevirt.io) for %s in namespace %s: "+
			"for its own runs, the controller grants this with RoleBinding %s-clone there", err, c.SourceVolume, c.SourceNamespace, c.Name)
	}
	return virt.Made("create DataVolume", err)
}
