package fetchbundle

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"net"
	"os"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/rest"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/steps/bundle"
	"opdev.io/guestcluster/pkg/steps/kube"
	"opdev.io/guestcluster/pkg/steps/step"
)

// Fetcher is the step.
type Fetcher struct {
	Options
	Volumes  *bundle.Volumes
	Progress io.Writer
	// Pause is the back-off between tries.
	Pause wait.Backoff
	// Now is the clock.
	Now func() time.Time
	// Dial reaches the mirror; nil is the network.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)

	// getenv reads the step's environment. It is nil in a Fetcher that another package has created.
	getenv func(name string) string
}

// Command is the step as a subcommand.
func Command() step.Command {
	return step.Command{
		Name:  "fetch-bundle",
		Short: "download a bundle, check it and write its disk to the golden volume",
		New: func(flags *flag.FlagSet, progress io.Writer) step.Runner {
			f := &Fetcher{Progress: progress, Pause: step.Backoff(), Now: time.Now, getenv: os.Getenv}
			f.Bind(flags)
			return kube.Connected(f, f.connect)
		},
	}
}

func (f *Fetcher) connect(config *rest.Config) (err error) {
	f.Volumes, err = bundle.NewVolumes(config, f.Namespace)
	return err
}

// Run fills the volume and the Secret and writes the result.
func (f *Fetcher) Run(ctx context.Context) error {
	if err := f.validate(); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, f.Timeout)
	defer cancel()
	claim, err := f.claim(ctx)
	if err != nil {
		return err
	}
	sum := claim.Annotations[guestcluster.BundleSHA256Annotation]
	if bundle.Sealed(claim) {
		fmt.Fprintf(f.Progress, "golden volume %s/%s is already complete\n", f.Namespace, claim.Name)
	} else if sum, err = f.fill(ctx); err != nil {
		return err
	}
	return step.WriteResults(step.Result{Path: f.SHA256Path, Value: sum})
}

// fill does all of it anew, whatever a killed pod left. The disk comes first,
// for the Secret tells publish-bundle that it is there.
func (f *Fetcher) fill(ctx context.Context) (sum string, err error) {
	disk := &disk{dir: f.VolumeDir, progress: f.Progress}
	if err := disk.clean(); err != nil {
		return "", err
	}
	defer disk.close()
	members, checksum, err := f.download(ctx, disk)
	if err != nil {
		return "", err
	}
	fmt.Fprintln(f.Progress, "waiting until the disk is on stable storage")
	f.tell(ctx, "writing the disk to stable storage")
	if err := disk.settle(); err != nil {
		return "", err
	}
	return checksum.SHA256, f.keepKey(ctx, members, checksum)
}

// download unpacks the bundle while it comes. Only the checksum tells a bundle
// from anything else, so it decides before all other complaints.
func (f *Fetcher) download(ctx context.Context, disk *disk) (*bundle.Members, bundle.Checksum, error) {
	mirror, err := bundle.NewMirror(f.Source, f.Progress, f.Pause, f.Now, f.Dial)
	if err != nil {
		return nil, bundle.Checksum{}, err
	}
	mirror.Tell = func(progress string) { f.tell(ctx, progress) }
	want, err := mirror.Checksum(ctx)
	if err != nil {
		return nil, want, err
	}
	fmt.Fprintf(f.Progress, "downloading %s\n", f.URL())
	download, err := mirror.Open(ctx)
	if err != nil {
		return nil, want, err
	}
	defer download.Close()
	members, unpacked := unpack(download, &f.Source, func(about bundle.Disk, image io.Reader) error { return disk.write(ctx, about, image) })
	switch {
	case unpacked == nil || download.Err() != nil || bundle.IsDamaged(unpacked):
	case disk.failed == nil && step.ExitCode(unpacked) == step.ExitUser:
		return nil, want, mirror.Refuse(unpacked)
	default:
		return nil, want, unpacked
	}
	sum, err := download.Sum()
	differs := want.SHA256 != "" && sum != want.SHA256
	switch {
	case err != nil:
		return nil, want, err
	case differs && errors.Is(unpacked, io.ErrUnexpectedEOF):
		return nil, want, mirror.Refuse(fmt.Errorf("its checksum is %s, not %s: %w", sum, want.SHA256, unpacked))
	case differs:
		return nil, want, bundle.Mismatch(download.URL(), sum, want.SHA256)
	case unpacked != nil: // The error is not wrapped, because the checksum shows that the transfer is complete.
		return nil, want, mirror.Refuse(fmt.Errorf("the file is not a bundle, although its checksum matches: %v", unpacked))
	}
	if err := checkKey(members); err != nil {
		return nil, want, mirror.Refuse(err)
	}
	fmt.Fprintf(f.Progress, "checksum verified: SHA-256 %s\n", sum)
	if want.SHA256 = sum; want.Origin == guestcluster.OriginUnsigned {
		want.Origin = download.Origin()
	}
	return members, want, nil
}

// tellTimeout bounds how long the download may wait for a word to people.
const tellTimeout = 2 * time.Second

// tell puts the progress where the controller reads it. Nothing depends on it.
func (f *Fetcher) tell(ctx context.Context, progress string) {
	ctx, cancel := context.WithTimeout(ctx, tellTimeout)
	defer cancel()
	seen := metav1.ObjectMeta{UID: types.UID(f.GoldenVolumeUID)}
	patch, err := bundle.Patch(seen, metav1.ObjectMeta{Annotations: map[string]string{guestcluster.ProgressAnnotation: progress}}, nil)
	if err == nil {
		_, _ = f.Volumes.Claims.Patch(ctx, f.GoldenVolume, patch)
	}
}

func unpack(source io.Reader, wanted *bundle.Source, disk bundle.TakeDisk) (*bundle.Members, error) {
	archive, err := bundle.OpenArchive(source)
	if err != nil {
		return nil, err
	}
	defer archive.Close()
	return bundle.Unpack(archive, wanted, disk)
}
