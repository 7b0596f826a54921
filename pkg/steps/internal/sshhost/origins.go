package sshhost

import (
	"path"
	"slices"
	"strings"
)

// unchanged returns the mounts that are as they were at the claim.
func (t mountTable) unchanged() mountTable {
	return slices.DeleteFunc(slices.Clone(t), func(m mount) bool { return m.change != "" })
}

// location identifies a directory under all its mount points.
type location struct{ device, path string }

func (t mountTable) locate(directory string) location {
	holder := t.holder(directory)
	return location{holder.device, path.Join(holder.root, strings.TrimPrefix(directory, holder.target))}
}

// origins returns the paths at which the mounts of the baseline show the whole of a directory.
func (t mountTable) origins(directory string) []string {
	old, wanted := t.unchanged(), t.locate(directory)
	return slices.DeleteFunc(aliases(directory, t), func(alias string) bool { return old.locate(alias) != wanted })
}

// reaches reports whether cleaning the swept directories also cleans a directory. It enters no old mount below them.
func (t mountTable) reaches(swept []string, directory string) bool {
	return slices.ContainsFunc(t.origins(directory), func(origin string) bool {
		mountPoint := t.unchanged().holder(origin).target
		return slices.ContainsFunc(swept, func(root string) bool { return within(origin, root) && within(root, mountPoint) })
	})
}

// bindsItself reports whether a directory is a new mount of itself. The kubelet creates one if its disk's mount is not shared.
func (t mountTable) bindsItself(directory string) bool {
	top := t.holder(directory)
	return top.target == directory && top.change == added && slices.Contains(t.origins(directory), directory)
}

// lastingPath returns a path to a directory that needs no new mount. If there is none, it returns the directory and false.
func (t mountTable) lastingPath(directory string) (string, bool) {
	if t.holder(directory).change == "" {
		return directory, true
	}
	origins := t.origins(directory)
	if len(origins) == 0 {
		return directory, false
	}
	// A longer path can lead through a read-only mount of the whole disk, such as ostree's /sysroot.
	return slices.MinFunc(origins, func(a, b string) int { return len(a) - len(b) }), true
}

// inNewMemory reports whether a directory is in memory that was mounted during the claim, and that ends with its mount.
func (t mountTable) inNewMemory(directory string) bool {
	_, lasts := t.lastingPath(directory)
	return !lasts && slices.Contains([]string{"tmpfs", "ramfs"}, t.holder(directory).fsType)
}
