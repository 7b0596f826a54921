package sshhost

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"opdev.io/guestcluster/internal/remote/sshconn"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// systemDirectory is the expression by which the API server validates a HostDirectory.
var systemDirectory = regexp.MustCompile(`^/(bin|boot|dev|efi|etc|lib(32|64|x32)?|ostree|proc|root|run|sbin|snap|sys|sysroot|usr|` +
	`var/(cache/guestcluster|lock|log/(audit|journal)|mail|roothome|run|spool|usrlocal)|` +
	`var/lib/(NetworkManager|alternatives|apt|cloud|dbus|dnf|dpkg|guestcluster|nfs|pam|private|rpm|selinux|snapd|sss|sudo|systemd|ucf))(/|$)|` +
	`^/(var|var/(cache|lib|log)|(var/)?(home(/[^/]+)?|media|mnt|opt|srv|tmp))/?$`)

// mountSource is a mount of the directory root of a file system.
type mountSource struct{ device, root, target string }

// emptyArgs returns the arguments with which scripts/purge.sh empties the inventory's directories.
// It leaves out each that is a system directory on this host or is behind a new link, and returns a problem for the first.
func (b *baseline) emptyArgs(listed []v1alpha1.HostDirectory, out sections) (args []string, refusal error) {
	var mounts []mountSource
	for _, line := range out.lines("mount-sources") {
		if slices.Contains(b.Mounts, word(line, 2)) { // the reset unmounts the others, or they quarantine the host
			mounts = append(mounts, mountSource{word(line, 0), unescape(word(line, 1)), unescape(word(line, 2))})
		}
	}
	for i, resolved := range out["directories"][:min(len(listed), len(out["directories"]))] {
		link := slices.IndexFunc(out["new-links"], func(l string) bool { return within(string(listed[i]), l) })
		switch system := firstSystemDirectory(append([]string{resolved}, aliases(resolved, mounts)...), out["protected"]); {
		case system == "" && link < 0:
			args = append(args, "empty", resolved)
		case refusal != nil:
		case link >= 0:
			refusal = sshconn.Problem(v1alpha1.ReasonResetFailed, fmt.Sprintf(
				"%s was not emptied, because the symbolic link %s was created during the claim and may lead to the owner's data; remove the link, or list its target in spec.reset.emptyDirectories instead, and retry",
				listed[i], out["new-links"][link]))
		default:
			refusal = sshconn.Problem(v1alpha1.ReasonResetFailed, fmt.Sprintf(
				"%s was not emptied, because on this host that would delete from the system or home directory %s; remove it from spec.reset.emptyDirectories of the inventory, and retry",
				listed[i], bounded(system, maxItemLength)))
		}
	}
	return args, refusal
}

// firstSystemDirectory returns a system directory among the paths, or a protected one that they contain.
func firstSystemDirectory(paths, protected []string) string {
	for _, p := range paths {
		if p == "/" || systemDirectory.MatchString(p) {
			return p
		}
		if i := slices.IndexFunc(protected, func(q string) bool { return within(q, p) }); i >= 0 {
			return protected[i]
		}
	}
	return ""
}

// aliases returns the paths at which mounts show a directory, or a part of it.
func aliases(directory string, mounts []mountSource) []string {
	var holder mountSource
	for _, m := range mounts {
		if within(directory, m.target) && len(m.target) >= len(holder.target) {
			holder = m
		}
	}
	stored := path.Join(holder.root, strings.TrimPrefix(directory, holder.target))
	var paths []string
	for _, m := range mounts {
		switch {
		case m.device != holder.device:
		case within(stored, m.root):
			paths = append(paths, path.Join(m.target, strings.TrimPrefix(stored, m.root)))
		case within(m.root, stored):
			paths = append(paths, m.target)
		}
	}
	return paths
}

func within(p, directory string) bool {
	return strings.HasPrefix(p+"/", strings.TrimSuffix(directory, "/")+"/")
}
