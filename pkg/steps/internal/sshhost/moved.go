package sshhost

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"opdev.io/guestcluster/internal/base/plural"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
)

// movedData says what a reset does with moved data: the cluster's data and keys outside the directories that every reset
// cleans, such as an etcd directory on another disk. Only the cluster's configuration files, links and mounts, and
// recordFile, say where such data is, so the reset deletes the data before it deletes any of those.
type movedData struct {
	// deletable has the paths that the reset deletes. selfBinds has the kubelet's bind mounts of its directory onto itself.
	deletable, selfBinds []string
	// remaining has the paths that the host's owner must delete by hand. cause says why, for the first path that was found.
	remaining []string
	cause     string
	// hidden is set if data may be in a place that the reset cannot list. It names that place, and says what to do.
	hidden string
	// records say how to find the deletable and remaining entries without the cluster's files, links and mounts.
	records []dataRecord
}

// planMoved decides which of the paths that scripts/data.sh has listed are deleted, and which remain.
// swept has the directories that every reset cleans.
func (s *survey) planMoved(directories []dataDirectory, swept []string) movedData {
	var m movedData
	births := map[string]birth{}
	for _, born := range parseBirths(s.out["data-births"]) {
		births[born.path] = born
	}
	for _, directory := range directories {
		resolved, moved := s.place(directory.path).resolved, directory.path != directory.defaultPath
		if disk, ok := s.mounts.afterUnmounting("/").firstChange(resolved); ok && moved {
			m.hidden = "on the file system that was mounted at " + boundedPath(disk.target) + "; mount it again, " +
				"or if it is lost, delete the static pods, the kubelet's flags and the lines of " + recordFile + " that name it"
		}
		if strings.ContainsAny(directory.path, `$%\`) {
			m.hidden = "in " + boundedPath(directory.path) + ", which the reset cannot expand; put the plain path in that flag"
		}
		if directory.dataKind == kubeletData && !withinAny(resolved, swept) && s.mounts.bindsItself(resolved) {
			m.selfBinds = append(m.selfBinds, resolved)
		}
		for _, pattern := range directory.ownPatterns() {
			for _, name := range s.out["data "+directory.path+"/"+pattern] {
				parent := s.place(name[:strings.LastIndex(name, "/")+1])
				entry := path.Join(parent.resolved, path.Base(name))
				born, hasBirth := births[name]
				hasBirth = hasBirth && !s.before.Taken.IsZero()
				older := hasBirth && len(s.before.older([]birth{born})) > 0
				_, mounted := s.mounts.firstChange(parent.resolved)
				share, shared := s.mounts.share(entry)
				atDefaultPath := !moved && entry == name && !mounted
				switch {
				case atDefaultPath, s.mounts.reaches(swept, parent.resolved): // the rest of the reset deletes it, or reports it
					continue
				case older && !directory.reusesFiles: // the file existed before the claim, so it is not the cluster's
					continue
				case shared:
					m.keep(entry, "other hosts may use the network share "+escape(share.target))
				case !hasBirth && !s.mounts.inNewMemory(parent.resolved):
					m.keep(entry, "no birth time shows that they were created during the claim")
				case older:
					m.keep(entry, "etcd's directory has files that existed before the claim")
				default:
					m.deletable = append(m.deletable, entry)
				}
				m.records = append(m.records, s.record(directory, pattern, parent.resolved))
			}
		}
	}
	if target, ok := s.missingDisk(); ok {
		m.hidden = "on the file system that was mounted at " + boundedPath(target) + "; " +
			"repeat the commands that mounted it, or if it is lost, delete its lines in " + recordFile
	}
	m.deletable, m.remaining = topmost(m.deletable), topmost(m.remaining)
	return m
}

// record returns the dataRecord for a path that matches one of the directory's patterns.
// parent is the directory that contains this path, with symbolic links resolved.
func (s *survey) record(directory dataDirectory, pattern, parent string) dataRecord {
	below, _ := path.Split(pattern)
	top, _ := s.mounts.lastingPath(s.place(directory.path).resolved)
	origin, lasts := s.mounts.lastingPath(parent)
	record := dataRecord{Kind: directory.name, Path: escape(top), Part: directory.part}
	if origin != path.Join(top, below) {
		record.Path, record.Part = escape(origin), directory.part+below
	}
	if disk := s.mounts.holder(parent); !lasts && !s.mounts.inNewMemory(parent) {
		record.Disk = recordedDisk{Target: escape(disk.target), Type: disk.fsType, Root: escape(disk.root), ID: disk.id}
	}
	return record
}

func (m *movedData) keep(entry, cause string) {
	m.remaining, m.cause = append(m.remaining, entry), cmp.Or(m.cause, cause)
}

func boundedPath(name string) string { return bounded(escape(name), maxItemLength) }

func (m movedData) problem() error {
	if m.hidden != "" {
		return sshconn.Problem(v1alpha1.ReasonResetFailed, "the cluster's data or keys may remain "+m.hidden+", and retry")
	}
	return sshconn.Problem(v1alpha1.ReasonResetFailed, fmt.Sprintf(
		"the cluster's data or keys may remain, because %s; if all of it is yours, remove what leads there and its lines in %s; "+
			"otherwise move your own files and mounts out of these paths, which the log lists too, and delete the paths: %s",
		bounded(m.cause, maxItemLength), recordFile, pathList(m.remaining)))
}

// pathList lists those paths that fit whole into a condition's message, and counts the others. A truncated path
// would tell the user to delete a parent directory.
func pathList(paths []string) string {
	room := 250
	var shown []string
	for _, name := range paths {
		if name = escape(name); len(name) <= room {
			shown, room = append(shown, name), room-len(name)-len(", ")
		}
	}
	switch {
	case len(shown) == len(paths):
		return strings.Join(shown, ", ")
	case len(shown) == 0:
		return plural.Count(len(paths), "path that is", "paths that are") + " too long for this message"
	}
	return fmt.Sprintf("%s and %d more", strings.Join(shown, ", "), len(paths)-len(shown))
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
