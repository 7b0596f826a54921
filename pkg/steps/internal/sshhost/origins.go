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

// location identifies a directory by its device and its path in that file system, wherever it is mounted.
type location struct{ device, path string }

func (t mountTable) locate(directory string) location {
	holder := t.holder(directory)
	return location{holder.device, path.Join(holder.root, strings.TrimPrefix(directory, holder.target))}
}

// origins returns the paths at which the whole directory is visible through mounts that are unchanged since the claim.
func (t mountTable) origins(directory string) []string {
	old, wanted := t.unchanged(), t.locate(directory)
	return slices.DeleteFunc(aliases(directory, t), func(alias string) bool { return old.locate(alias) != wanted })
}

// reaches reports whether cleaning the directories in swept also cleans the given directory.
// Cleaning does not descend into a mount that existed before the claim.
func (t mountTable) reaches(swept []string, directory string) bool {
	return slices.ContainsFunc(t.origins(directory), func(origin string) bool {
		mountPoint := t.unchanged().holder(origin).target
		return slices.ContainsFunc(swept, func(root string) bool { return within(origin, root) && within(root, mountPoint) })
	})
}

// bindsItself reports whether a directory was bind-mounted onto itself during the claim.
// The kubelet does that to its root directory if the mount that contains it lacks shared propagation.
func (t mountTable) bindsItself(directory string) bool {
	top := t.holder(directory)
	return top.target == directory && top.change == added && slices.Contains(t.origins(directory), directory)
}

// lastingPath returns a path that still leads to a directory once the mounts created during the claim are gone.
// If there is none, it returns the directory and false.
func (t mountTable) lastingPath(directory string) (string, bool) {
	if t.holder(directory).change == "" {
		return directory, true
	}
	origins := t.origins(directory)
	if len(origins) == 0 {
		return directory, false
	}
	// Take the shortest path, because a longer one can lead through a read-only mount, such as ostree's /sysroot.
	return slices.MinFunc(origins, func(a, b string) int { return len(a) - len(b) }), true
}

// inNewMemory reports whether a directory is on a tmpfs or ramfs that was mounted during the claim.
// Unmounting that file system discards the directory's content.
func (t mountTable) inNewMemory(directory string) bool {
	_, lasts := t.lastingPath(directory)
	return !lasts && slices.Contains([]string{"tmpfs", "ramfs"}, t.holder(directory).fsType)
}
