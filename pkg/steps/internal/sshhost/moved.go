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
// The cluster's own files, links and mounts and recordFile say where they are, so the reset deals with them first.
type movedData struct {
	// deletable has the entries that the reset deletes, and selfBinds the kubelet's mounts of its directory onto itself.
	deletable, selfBinds []string
	// remaining has the entries that the owner must delete. cause says why, for the first of them.
	remaining []string
	cause     string
	// hidden says where such data may be although the reset cannot list it, and what the owner can do.
	hidden string
	// records say how to find the deletable and remaining entries without the cluster's files, links and mounts.
	records []dataRecord
}

// planMoved judges what scripts/data.sh has listed. swept are the directories that the reset cleans anyway.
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
				case older && !directory.reusesFiles: // it is the owner's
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
		m.hidden = "on the file system that was mounted at " + boundedPath(target) + "; mount it there again, " +
			"or if it is lost, delete its lines in " + recordFile
	}
	m.deletable, m.remaining = topmost(m.deletable), topmost(m.remaining)
	return m
}

// record returns the record for an entry that a pattern of the directory has matched. parent has no link in it.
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

// pathList leaves room for the rest of a message. One that is cut within a path would name a parent directory for deletion.
func pathList(paths []string) string {
	const room = 250
	var names []string
	for _, name := range paths {
		names = append(names, escape(name))
	}
	return summaryWithin(room, names)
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
