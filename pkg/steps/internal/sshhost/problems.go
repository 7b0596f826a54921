package sshhost

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
)

const (
	imageDir      = "/var/lib/containerd"
	minFreeInodes = 1000
	maxListLength = 500
	maxItemLength = 160
)

// minFreeMiB is room for the images, etcd, the downloads, the programs and the CNI plugins.
var minFreeMiB = map[string]int64{imageDir: 2048, "/var/lib": 512, "/var/cache": 512, "/usr/local": 512, "/opt": 256}

// unfit returns the first reason why a new consumer cannot have the host.
func (f *Facts) unfit() error {
	return cmp.Or(f.claimedByOther(nil), f.unsupported(), f.cannotInstall(), f.addressMissing(), f.occupied(), f.diskFull())
}

func (f *Facts) unsupported() error {
	var message string
	switch {
	case len(f.missing) > 0:
		message = "the host lacks " + summary(f.missing) + "; install what is missing"
	case f.Architecture != "amd64" && f.Architecture != "arm64":
		message = fmt.Sprintf("the architecture is %q; use an amd64 or arm64 host", f.Architecture)
	case f.MachineID == "":
		message = "/etc/machine-id is missing or invalid; run systemd-machine-id-setup on the host"
	case f.InternalIP == "":
		message = "the host has no IPv4 address, which its Node needs; add one (SSH may still use IPv6)"
	default:
		return nil
	}
	return sshconn.Problem(v1alpha1.ReasonHostUnsupported, message)
}

// cannotInstall returns what makes every installation fail. Unlike what unsupported returns, it does not stop a reset.
func (f *Facts) cannotInstall() error {
	switch {
	case f.mergesStreams:
		return sshconn.Problem(v1alpha1.ReasonHostUnsupported,
			fmt.Sprintf("%s; the login shell is %q", sshconn.RecordedLogin, f.loginShell))
	case len(f.missingModules) > 0:
		return sshconn.Problem(v1alpha1.ReasonHostUnsupported, "the host cannot load the kernel module "+summary(f.missingModules)+
			"; install it (kernel-modules-extra on RHEL 10), or remove what disables it: an install line in /etc/modprobe.d, "+
			"or the sysctl kernel.modules_disabled")
	}
	return nil
}

func (f *Facts) otherMachine(expected string) error {
	if expected == "" || f.MachineID == expected {
		return nil
	}
	return sshconn.Problem(v1alpha1.ReasonMachineIDChanged, fmt.Sprintf(
		"the machine-id is %q instead of %s; check whether the host was reinstalled or its address reassigned", f.MachineID, expected))
}

func (f *Facts) claimedByOther(own *v1alpha1.HostClaim) error {
	switch {
	case !f.hasClaimFile || sameClaim(f.Claim, own):
		return nil
	case f.Claim == nil:
		return sshconn.Problem(v1alpha1.ReasonHostOccupied, ClaimFile+" is not a valid claim; delete it if no cluster uses the host")
	}
	problem := sshconn.Problem(v1alpha1.ReasonHostOccupied, fmt.Sprintf(
		"%s claims the host for consumer %s (Host %s, management cluster %s); release it there", ClaimFile, f.Claim.ConsumerUID, f.Claim.HostUID, f.Claim.ClusterUID))
	problem.Claim = f.Claim
	return problem
}

func (f *Facts) occupied() error {
	if len(f.occupants) == 0 {
		return nil
	}
	remedy := "remove it"
	if slices.ContainsFunc(f.occupants, func(o string) bool { return strings.HasSuffix(o, "/dockerd") || strings.Contains(o, imageDir) }) {
		remedy = "remove its packages, such as Docker's, and empty " + imageDir
	}
	return sshconn.Problem(v1alpha1.ReasonHostOccupied,
		"Kubernetes or a container runtime is on the host: "+summary(f.occupants)+"; "+remedy+", or remove the host from the inventory")
}

func (f *Facts) diskFull() error {
	hasImageDir := slices.ContainsFunc(f.disks, func(d disk) bool { return d.path == imageDir })
	for _, d := range f.disks {
		needed := minFreeMiB[d.path]
		if d.path == "/var/lib" && !hasImageDir {
			needed = minFreeMiB[imageDir]
		}
		switch {
		case d.freeMiB < needed:
			return sshconn.Problem(v1alpha1.ReasonDiskFull, fmt.Sprintf("%s has %d MiB free and needs %d MiB; free space on the host", d.path, d.freeMiB, needed))
		case needed > 0 && !d.hasInodes:
			return sshconn.Problem(v1alpha1.ReasonDiskFull, fmt.Sprintf("%s has fewer than %d free inodes; delete files on the host", d.path, minFreeInodes))
		}
	}
	return nil
}

func sameClaim(a, b *v1alpha1.HostClaim) bool { return a != nil && b != nil && *a == *b }

// summary lists as many items as fit into a message, and counts the rest.
func summary(items []string) string {
	var shown []string
	length := 0
	for i, item := range items {
		item = bounded(item, maxItemLength)
		if length += len(item) + len(", "); length > maxListLength {
			return fmt.Sprintf("%s and %d more", strings.Join(shown, ", "), len(items)-i)
		}
		shown = append(shown, item)
	}
	return strings.Join(shown, ", ")
}
