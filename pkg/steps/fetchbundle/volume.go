package fetchbundle

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"syscall"

	"golang.org/x/sys/unix"

	"opdev.io/guestcluster/pkg/steps/bundle"
	"opdev.io/guestcluster/pkg/steps/bundle/qcow2"
	"opdev.io/guestcluster/pkg/steps/step"
)

// KubeVirt wants exactly this file, raw.
const (
	diskName = "disk.img"
	// What is not whole has a name of its own for each pod: an old one may still
	// be ending.
	partialName = diskName + ".*.partial"
	spoolName   = diskName + ".*.spool"
)

// diskMode lets the group read and write, which is the volume's own: KubeVirt
// opens the disk as a member of it, under a user that nobody knows here.
// Where the storage ignores fsGroup, CDI's cloner reads it as any other user.
const diskMode = 0o664

// budget is how much of an image may wait for its tables before a line says
// that this one takes twice the writes.
const budget = 256 << 20

// disk is the raw disk on the mounted golden volume: under another name until
// it is whole, checked and on stable storage.
type disk struct {
	dir      string
	progress io.Writer
	raw      *os.File
	flusher  flusher
	// failed is an error of the volume, not of the image.
	failed error
}

// clean removes what an earlier pod left. Only an unsealed volume gets here.
func (d *disk) clean() error {
	left, err := filepath.Glob(filepath.Join(d.dir, diskName+"*"))
	for _, path := range left {
		if gone := os.Remove(path); gone != nil && !errors.Is(gone, os.ErrNotExist) {
			err = errors.Join(err, gone)
		}
	}
	if err != nil {
		return explain("clean golden volume", err)
	}
	return nil
}

// explain says what to do about a volume that cannot be written.
func explain(doing string, err error) error {
	switch {
	case errors.Is(err, syscall.ENOSPC), errors.Is(err, syscall.EDQUOT), errors.Is(err, syscall.EFBIG):
		return step.UserError("%s: %w: set a larger goldenVolumeSize, or another storage class", doing, err)
	case errors.Is(err, os.ErrPermission):
		return step.UserError("%s: %w: the storage class must apply fsGroup, or create volumes that every user can write", doing, err)
	}
	return step.InfraError("%s: %w", doing, err)
}

// fail keeps err as the volume's own failure, and explains it.
func (d *disk) fail(doing string, err error) error {
	d.failed = err
	return explain(doing, err)
}

// write makes the disk while its image is read.
func (d *disk) write(ctx context.Context, about bundle.Disk, image io.Reader) error {
	raw, err := os.CreateTemp(d.dir, partialName)
	if err != nil {
		return d.fail("create disk", err)
	}
	d.raw, d.flusher.files = raw, []*os.File{raw}
	if err := d.fits(about.VirtualSize); err != nil {
		return err
	}
	if err := errors.Join(raw.Chmod(diskMode), raw.Truncate(about.VirtualSize)); err != nil {
		return d.fail("create disk", err)
	}
	if about.QCOW2 == nil {
		return d.classify(ctx, d.flushed(d.copy(ctx, image)))
	}
	return d.convert(ctx, *about.QCOW2, image)
}

// fits refuses a file system that can never hold the disk, before hours are lost.
func (d *disk) fits(virtual int64) error {
	var all unix.Statfs_t
	if err := unix.Fstatfs(int(d.raw.Fd()), &all); err != nil {
		return explain("inspect golden volume", err)
	}
	if has := int64(all.Blocks) * int64(all.Bsize); has < virtual {
		d.failed = syscall.ENOSPC
		return step.UserError("the disk has %d bytes, the golden volume's file system only %d: set a larger goldenVolumeSize, or another storage class", virtual, has)
	}
	return nil
}

// window is how much of a raw image is written together.
const window = 2 << 20

// copy writes a raw image, but not its zeros.
func (d *disk) copy(ctx context.Context, image io.Reader) error {
	buffer := make([]byte, window)
	for offset := int64(0); ctx.Err() == nil; {
		n, err := io.ReadFull(image, buffer)
		if written := qcow2.WriteSparse(&target{File: d.raw, disk: d}, buffer[:n], offset); written != nil {
			return written
		}
		offset += int64(n)
		switch {
		case err == io.EOF, err == io.ErrUnexpectedEOF: // not wrapped: the image's own end
			return nil
		case err != nil:
			return err
		}
	}
	return ctx.Err()
}

// convert writes a qcow2 image. What comes before its place on the disk is
// known waits in a file beside it, which has no name any more.
func (d *disk) convert(ctx context.Context, header qcow2.Header, image io.Reader) error {
	spool, err := os.CreateTemp(d.dir, spoolName)
	if err != nil {
		return d.fail("create spool", err)
	}
	defer spool.Close()
	if err := os.Remove(spool.Name()); err != nil {
		return d.fail("create spool", err)
	}
	d.flusher.files = append(d.flusher.files, spool)
	conversion := qcow2.Conversion{
		Header: header, Raw: &target{File: d.raw, disk: d}, Spool: &target{File: spool, disk: d}, Budget: budget,
		Overflow: func() {
			fmt.Fprintln(d.progress, "the tables of this disk come after its data: writing it twice, which takes longer")
		},
	}
	return d.classify(ctx, d.flushed(conversion.Run(ctx, image)))
}

// flushed awaits the last flush, before its files are closed, and returns the first error.
func (d *disk) flushed(err error) error {
	if failed := d.flusher.wait(); err == nil && failed != nil {
		d.failed = failed
		return failed
	}
	return err
}

func (d *disk) classify(ctx context.Context, err error) error {
	switch {
	case err == nil:
		return nil
	case d.failed != nil:
		return explain("write disk", d.failed)
	case ctx.Err() != nil:
		return step.Interrupted(ctx, nil)
	case bundle.IsDamaged(err) || step.Final(err):
		return err
	}
	return bundle.Damaged(fmt.Errorf("disk of the bundle: %w", err))
}

// target is a file on the volume.
type target struct {
	*os.File
	disk *disk
}

// WriteAt implements io.WriterAt.
func (t *target) WriteAt(p []byte, offset int64) (int, error) {
	n, err := t.File.WriteAt(p, offset)
	if err == nil {
		err = t.disk.flusher.wrote(offset, n)
	}
	if err != nil {
		t.disk.failed = err
	}
	return n, err
}

// ReadAt implements io.ReaderAt.
func (t *target) ReadAt(p []byte, offset int64) (int, error) {
	n, err := t.File.ReadAt(p, offset)
	if err != nil && !errors.Is(err, io.EOF) {
		t.disk.failed = err
	}
	return n, err
}

// Punch implements qcow2.Spool. Where a file system has no holes, the space is
// free when the file is closed.
func (t *target) Punch(offset, length int64) error {
	err := punchHole(t.File, offset, length)
	if errors.Is(err, errors.ErrUnsupported) {
		return nil
	}
	if err != nil {
		t.disk.failed = err
	}
	return err
}

// close gives up what is not whole.
func (d *disk) close() {
	if d.raw != nil {
		d.raw.Close()
		os.Remove(d.raw.Name()) // unless it is the disk now
	}
}

// settle puts the disk in its place once all of it is on stable storage.
func (d *disk) settle() error {
	if err := d.raw.Sync(); err != nil {
		return explain("sync disk", err)
	}
	if err := os.Rename(d.raw.Name(), filepath.Join(d.dir, diskName)); err != nil {
		return explain("rename disk", err)
	}
	dir, err := os.Open(d.dir)
	if err != nil {
		return explain("sync golden volume", err)
	}
	defer dir.Close()
	if err := dir.Sync(); err != nil {
		return explain("sync golden volume", err)
	}
	fmt.Fprintf(d.progress, "wrote /%s and synced it\n", diskName)
	return nil
}
