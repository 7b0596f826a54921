package sshhost

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
)

// systemDirectory is the expression by which the API server validates a HostDirectory.
var systemDirectory = regexp.MustCompile(`^/(bin|boot|dev|efi|etc|lib(32|64|x32)?|ostree|proc|root|run|sbin|snap|sys|sysroot|usr|` +
	`var/(cache/guestcluster|lock|log/(audit|journal)|mail|roothome|run|spool|usrlocal)|` +
	`var/lib/(NetworkManager|alternatives|apt|cloud|dbus|dnf|dpkg|guestcluster|nfs|pam|private|rpm|selinux|snapd|sss|sudo|systemd|ucf))(/|$)|` +
	`^/(var|var/(cache|lib|log)|(var/)?(home(/[^/]+)?|media|mnt|opt|srv|tmp))/?$`)

// refusal says why one of the inventory's directories is not emptied.
type refusal struct {
	*v1alpha1.HostProblem
	// lapses is true if the next claim would take the cause for a part of its baseline, and empty the directory.
	lapses bool
}

// refuse returns nil for a directory that may be emptied while the host has the mounts.
func (s *survey) refuse(listed v1alpha1.HostDirectory, mounts mountTable) *refusal {
	because := func(lapses bool, cause, name, remedy string) *refusal {
		cause = fmt.Sprintf(cause, bounded(escape(name), maxItemLength))
		return &refusal{sshconn.Problem(v1alpha1.ReasonResetFailed, fmt.Sprintf("%s was not emptied, because %s; %s, and retry", listed, cause, remedy)), lapses}
	}
	const unlist = "remove it from spec.reset.emptyDirectories of the inventory"
	p := s.place(string(listed))
	if link, ok := s.newLink(p); ok {
		return because(true, "the symbolic link %s was created during the claim and may lead to the owner's data", link,
			"remove the link, or list its target in spec.reset.emptyDirectories instead")
	}
	if m, ok := mounts.firstChange(p.resolved); ok {
		return because(true, "%s was mounted or unmounted during the claim and may show the owner's data", m.target, "undo that, or "+unlist)
	}
	if m, ok := mounts.share(p.resolved); ok {
		return because(false, "it is on the network share %s, which other hosts may use", m.target, unlist)
	}
	if system := firstSystemDirectory(append([]string{p.resolved}, aliases(p.resolved, mounts)...), s.out["protected"]); system != "" {
		return because(false, "on this host that would delete from the system or home directory %s", system, unlist)
	}
	return nil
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
func aliases(directory string, mounts mountTable) []string {
	stored := mounts.locate(directory)
	var paths []string
	for _, m := range mounts {
		switch {
		case m.device != stored.device, m.newTarget: // the reset unmounts a new mount, or else quarantines the host
		case within(stored.path, m.root):
			paths = append(paths, path.Join(m.target, strings.TrimPrefix(stored.path, m.root)))
		case within(m.root, stored.path):
			paths = append(paths, m.target)
		}
	}
	return paths
}

func within(p, directory string) bool {
	return strings.HasPrefix(p+"/", strings.TrimSuffix(directory, "/")+"/")
}
