//go:build linux

package image

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"opdev.io/guestcluster/test/rig/guest/disk"
	"opdev.io/guestcluster/test/rig/guest/machine"
)

// kernel is Debian's for virtual machines.
const kernel = "linux-image-cloud-amd64"

// modules are what the guest needs before and after its root is there: it has
// no modules of its own.
var modules = []string{"virtio_pci", "virtio_blk", "virtio_net", "bridge", "xfs"}

const (
	loader = "timeout 0\n"
	// Without tsc=reliable, a kernel with several emulated CPUs reads the time from the emulated HPET, which is far slower.
	entry = "title guest\nlinux /linux\ninitrd /initrd\noptions console=ttyS0 quiet panic=-1 net.ifnames=0 tsc=reliable\n"
)

// efi returns an image of the EFI system partition, with which the disk boots
// in a virtual machine: boot loader, kernel, and an initrd that loads modules.
func (b *builder) efi(ctx context.Context) (string, error) {
	program, err := Compile(ctx, b.programs, b.cache, "initrd")
	if err != nil {
		return "", err
	}
	target := b.path("efi", digest(filepath.Base(program), kernel, modules, loader, entry, disk.Script), ".img")
	if exists(target) {
		return target, nil
	}
	if err := b.install(ctx); err != nil {
		return "", err
	}
	b.log("make the boot partition")
	tree := target + ".tree"
	if err := errors.Join(os.RemoveAll(tree), os.MkdirAll(tree, 0o755)); err != nil {
		return "", err
	}
	defer os.RemoveAll(tree)
	if err := b.kernel(ctx, tree); err != nil {
		return "", fmt.Errorf("get a kernel: %w", err)
	}
	if err := b.initrd(ctx, tree, program); err != nil {
		return "", fmt.Errorf("make the initrd: %w", err)
	}
	if err := b.formatEFI(ctx, tree, target+partialSuffix); err != nil {
		return "", fmt.Errorf("make the boot partition: %w", err)
	}
	return target, errors.Join(os.Rename(target+partialSuffix, target), b.forget("efi-*.img", kept))
}

// kernel unpacks kernel and boot loader below tree: installing them would make
// the building machine boot them.
func (b *builder) kernel(ctx context.Context, tree string) error {
	const script = `cd "$0"
apt-get -qq update # the lists may be of another day than the mirror
version=$(apt-cache depends --important "$1" | sed -n 's/^ *Depends: \(linux-image-\)/\1/p')
apt-get -qq -o APT::Sandbox::User=root download "$version" systemd-boot-efi
for package in *.deb; do dpkg-deb --extract "$package" .; done
[ -e lib ] || ln -s usr/lib lib # Debian 13 has the modules below /usr, and compresses them.
mv lib/modules/* modules; mkdir -p lib/modules; mv modules lib/modules/1.0; mv boot/vmlinuz-* linux
find lib/modules/1.0 -name '*.ko.xz' -exec xz --decompress {} +
depmod --basedir . 1.0`
	return b.run(ctx, "sh", "-euc", script, tree, kernel)
}

// initrd holds its program and the modules, named in the order of loading.
func (b *builder) initrd(ctx context.Context, tree, program string) error {
	out, err := b.pipe(ctx, nil, "modprobe", append([]string{"--all", "--show-depends", "--set-version=1.0", "--dirname=" + tree}, modules...)...)
	if err != nil {
		return err
	}
	var files []string
	for line := range strings.Lines(out) {
		if words := strings.Fields(line); len(words) == 2 && words[0] == "insmod" && !slices.Contains(files, words[1]) {
			files = append(files, words[1])
		}
	}
	root := filepath.Join(tree, "initrd.tree")
	if err := os.MkdirAll(root+machine.Modules, 0o755); err != nil {
		return err
	}
	for i, file := range files {
		if err := os.Rename(file, fmt.Sprintf("%s%s/%02d-%s", root, machine.Modules, i, filepath.Base(file))); err != nil {
			return err
		}
	}
	return b.run(ctx, "sh", "-euc", `cp "$1" "$0/init"; mkdir "$0/dev"; cd "$0"; find . | cpio --quiet --create --format=newc > ../initrd`, root, program)
}

func (b *builder) formatEFI(ctx context.Context, tree, target string) error {
	if err := os.RemoveAll(target); err != nil {
		return err
	}
	const script = `cd "$0"
printf %s "$2" > loader.conf; printf %s "$3" > guest.conf
mformat -C -F -i "$1" -T "$4" ::
mmd -i "$1" ::/EFI ::/EFI/BOOT ::/loader ::/loader/entries
mcopy -i "$1" usr/lib/systemd/boot/efi/systemd-bootx64.efi ::/EFI/BOOT/BOOTX64.EFI
mcopy -i "$1" linux initrd ::/
mcopy -i "$1" loader.conf ::/loader/
mcopy -i "$1" guest.conf ::/loader/entries/`
	return b.run(ctx, "sh", "-euc", script, tree, target, loader, entry, fmt.Sprint(disk.EFISize/512))
}

// installEFI writes the boot partition into the disk.
func (b *builder) installEFI(ctx context.Context, image, efi string) error {
	part, err := disk.Partition(image, disk.EFI)
	if err != nil {
		return err
	}
	return b.run(ctx, "dd", "status=none", "conv=notrunc,sparse", "bs=1M", fmt.Sprint("seek=", part.Offset>>20), "if="+efi, "of="+image)
}
