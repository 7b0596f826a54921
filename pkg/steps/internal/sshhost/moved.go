package sshhost

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
)

// movedData is the decision on the cluster's data and keys that lie outside the directories that every reset cleans.
// Only the cluster's own files, links and mounts say where they are, so the reset deals with them before all else.
type movedData struct {
	// deletable has the entries that the reset deletes, and selfBinds the kubelet's mounts of its directory onto itself.
	deletable, selfBinds []string
	// remaining has the entries that the owner must delete. cause says why, for the first of them.
	remaining []string
	cause     string
	// hidden says where such data may be although the reset cannot list it, and what the owner can do.
	hidden string
}

// planMoved judges what scripts/data.sh has listed. swept are the directories that the reset cleans anyway.
func (s *survey) planMoved(directories []dataDirectory, swept []string) movedData {
	var m movedData
	births := map[string]birth{}
	for _, born := range parseBirths(s.out["data-births"]) {
		births[born.path] = born
	}
	redirecting := s.mounts.redirecting(swept)
	for _, directory := range directories {
		resolved, moved := s.place(directory.path).resolved, directory.path != directory.defaultPath
		if disk, ok := redirecting.firstChange(resolved); ok && moved && disk.change != added {
			m.hidden = "on the file system that was mounted at " + boundedPath(disk.target) + "; mount it again"
		}
		if strings.ContainsAny(directory.path, `$%\`) {
			m.hidden = "in " + boundedPath(directory.path) + ", which the reset cannot expand; put the plain path in that flag"
		}
		if directory.dataKind == kubeletData && !withinAny(resolved, swept) && s.mounts.bindsItself(resolved) {
			m.selfBinds = append(m.selfBinds, resolved)
		}
		for _, pattern := range directory.patterns {
			for _, name := range s.out["data "+directory.path+"/"+pattern] {
				parent := s.place(name[:strings.LastIndex(name, "/")+1])
				entry := path.Join(parent.resolved, path.Base(name))
				born, hasBirth := births[name]
				hasBirth = hasBirth && !s.before.Taken.IsZero()
				older := hasBirth && len(s.before.older([]birth{born})) > 0
				link, linked := s.newLink(parent)
				mount, mounted := redirecting.firstChange(parent.resolved)
				share, shared := s.mounts.share(entry)
				atDefaultPath := !moved && entry == name && !mounted
				switch {
				case atDefaultPath, redirecting.reaches(swept, parent.resolved): // the rest of the reset deletes it, or reports it
				case older && !directory.reusesFiles: // it is the owner's
				case linked:
					m.keep(entry, "the symbolic link "+escape(link)+" was created during the claim")
				case mounted:
					m.keep(entry, escape(mount.target)+" was mounted during the claim")
				case shared:
					m.keep(entry, "other hosts may use the network share "+escape(share.target))
				case !hasBirth:
					m.keep(entry, "no birth time shows that they were created during the claim")
				case older:
					m.keep(entry, "etcd's directory has files that existed before the claim")
				default:
					m.deletable = append(m.deletable, entry)
				}
			}
		}
	}
	m.deletable, m.remaining = topmost(m.deletable), topmost(m.remaining)
	return m
}

func (m *movedData) keep(entry, cause string) {
	m.remaining, m.cause = append(m.remaining, entry), cmp.Or(m.cause, cause)
}

func (m *movedData) keepDeletable(cause string) {
	for _, entry := range m.deletable {
		m.keep(entry, cause)
	}
}

func boundedPath(name string) string { return bounded(escape(name), maxItemLength) }

func (m movedData) problem() error {
	if m.hidden != "" {
		return sshconn.Problem(v1alpha1.ReasonResetFailed, "the cluster's data or keys may remain "+m.hidden+", and retry")
	}
	// A message that is cut within a path would name a parent directory for deletion.
	const room = 300
	var names []string
	for _, name := range m.remaining {
		names = append(names, escape(name))
	}
	return sshconn.Problem(v1alpha1.ReasonResetFailed, fmt.Sprintf(
		"the cluster's data or keys may remain, because %s; move your own files and mounts out of these paths, "+
			"which the log lists too, and delete the paths; keep the links and mounts that lead to them until a retry has passed: %s",
		bounded(m.cause, maxItemLength), summaryWithin(room, names)))
}

// blocks reports whether the reset must not go on.
func (m movedData) blocks() bool { return len(m.remaining) > 0 || m.hidden != "" }

// topmost sorts paths, and leaves out those at or below another.
func topmost(paths []string) (kept []string) {
	for _, p := range slices.Sorted(slices.Values(paths)) {
		if !withinAny(p, kept) {
			kept = append(kept, p)
		}
	}
	return kept
}

// origins returns the paths at which the mounts of the baseline show a directory.
func (t mountTable) origins(directory string) []string {
	table := slices.Clone(t)
	for i := range table {
		table[i].newTarget = table[i].change != ""
	}
	return aliases(directory, table)
}

// reaches reports whether cleaning the swept directories also cleans a directory. It enters no mount below them.
func (t mountTable) reaches(swept []string, directory string) bool {
	return slices.ContainsFunc(t.origins(directory), func(origin string) bool {
		mountPoint := t.holder(origin).target
		return slices.ContainsFunc(swept, func(root string) bool { return within(origin, root) && within(root, mountPoint) })
	})
}

// bindsItself reports whether a directory is a new mount of itself. The kubelet creates one if its disk's mount is not shared.
func (t mountTable) bindsItself(directory string) bool {
	top := t.holder(directory)
	return top.target == directory && top.change == added && slices.Contains(t.origins(directory), directory)
}

// redirecting leaves out the new mounts that keep no data elsewhere: a directory's mount of itself,
// and a tmpfs that the reset unmounts from the swept directories, and whose content then ends.
func (t mountTable) redirecting(swept []string) mountTable {
	return slices.DeleteFunc(slices.Clone(t), func(m mount) bool {
		outlasts := func(other mount) bool {
			return other.device == m.device && (other.change != added || !withinAny(other.target, swept))
		}
		vanishes := m.fsType == "tmpfs" && !slices.ContainsFunc(t, outlasts)
		return m.change == added && (vanishes || t.bindsItself(m.target))
	})
}
