package sshhost

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// sharedFileSystem matches the types whose files other machines may use too.
var sharedFileSystem = anyOf(`nfs4?|cifs|smb3|ceph|glusterfs|lustre|beegfs|gpfs|gfs2|ocfs2|afs|9p|virtiofs|vboxsf|fuse(\..+)?`)

// localFUSE matches the exceptions.
var localFUSE = regexp.MustCompile(`^fuse\.(mergerfs|fuse-overlayfs)$`)

// mount shows the directory root of a file system at target.
type mount struct {
	target, fsType, device, root, uuid string
	// change is empty for a mount of the baseline.
	change change
}

// fileSystems returns a line for each mount: findmnt's, and the file system's UUID if udev knows it.
func fileSystems(out sections) []string {
	uuids := map[string]string{}
	for _, line := range out.lines("uuids") {
		major, majorErr := strconv.ParseUint(word(line, 0), 16, 32)
		minor, minorErr := strconv.ParseUint(word(line, 1), 16, 32)
		if majorErr == nil && minorErr == nil {
			uuids[fmt.Sprintf("%d:%d", major, minor)] = escape(path.Base(word(line, 2)))
		}
	}
	var lines []string
	for _, line := range out.lines("file-systems") {
		lines = append(lines, strings.TrimSpace(line+" "+uuids[word(line, 2)]))
	}
	return lines
}

func parseMount(line string) mount {
	return mount{target: unescape(word(line, 0)), fsType: word(line, 1), device: word(line, 2), root: unescape(word(line, 3)), uuid: word(line, 4)}
}

// replaces is true if m shows other files than the baseline's mount at its target.
// Device numbers change with a boot, and so does the directory of a system image.
func (m mount) replaces(old mount, sameBoot bool) bool {
	haveUUIDs := m.uuid != "" && old.uuid != ""
	switch {
	case old.fsType == "":
		return false
	case haveUUIDs && m.uuid != old.uuid:
		return true
	case sameBoot:
		return m.device != old.device || m.root != old.root
	}
	return m.fsType != old.fsType
}

// hides is false for what an automounter mounts, and for a copy of the mount below, as mount propagation creates.
func (m mount) hides(below mount) bool {
	duplicate := m.device == below.device && m.root == below.root
	return below.fsType != "autofs" && !duplicate
}

func (m mount) difference() difference { return difference{m.change, kindMount, escape(m.target)} }

// mountTable has a host's mounts in the kernel's order.
type mountTable []mount

// compareMounts marks the mounts that are new or show another file system. Without a baseline it marks none.
func (b *baseline) compareMounts(out sections) mountTable {
	recorded := b.FileSystems
	if len(recorded) == 0 {
		recorded = b.Mounts
	}
	stacks := map[string][]mount{}
	for _, line := range recorded {
		m := parseMount(line)
		stacks[m.target] = append(stacks[m.target], m)
	}
	var table mountTable
	seen := map[string][]mount{}
	for _, line := range fileSystems(out) {
		m := parseMount(line)
		stack, below := stacks[m.target], seen[m.target]
		switch {
		case len(recorded) == 0, m.target == "/":
		case len(below) < len(stack):
			if m.replaces(stack[len(below)], out.text("listed-boot-id") == b.BootID) {
				m.change = changed
			}
		case len(below) == 0 || m.hides(below[len(below)-1]):
			m.change = added
		}
		seen[m.target] = append(below, m)
		table = append(table, m)
	}
	return table
}

// afterUnmounting leaves out the mounts that scripts/sweep.sh removes from a root.
func (t mountTable) afterUnmounting(root string) mountTable {
	return slices.DeleteFunc(slices.Clone(t), func(m mount) bool { return m.change == added && within(m.target, root) })
}

// firstNew returns a mount at or above a path that the baseline lacks.
func (t mountTable) firstNew(p string) (mount, bool) {
	for _, m := range t {
		if m.change != "" && within(p, m.target) {
			return m, true
		}
	}
	return mount{}, false
}

// holder returns the mount that a path is on.
func (t mountTable) holder(p string) mount {
	var holder mount
	for _, m := range t {
		if within(p, m.target) && len(m.target) >= len(holder.target) {
			holder = m
		}
	}
	return holder
}

// share returns the network share that a path is on. The root file system is the host's own, whatever its type.
func (t mountTable) share(p string) (mount, bool) {
	m := t.holder(p)
	shared := sharedFileSystem.MatchString(m.fsType) && !localFUSE.MatchString(m.fsType)
	return m, shared && m.target != "/"
}
