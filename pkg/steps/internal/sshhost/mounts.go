package sshhost

import (
	"cmp"
	"fmt"
	"maps"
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
	target, fsType, device, root string
	// id names the file system in every boot, if it is known.
	id string
	// change is empty for a mount that is as it was at the claim.
	change change
	// newTarget is true if nothing was mounted there at the claim.
	newTarget bool
}

// fileSystems returns a line for each mount: its target, type, device and root, and the ID of its file system.
func fileSystems(out sections) []string {
	// Btrfs shows a device number that no disk has, so its UUID is found by the disk's name.
	uuids := map[string]string{}
	for _, line := range out.lines("uuid-names") {
		uuids["/dev/"+path.Base(word(line, 1))] = escape(word(line, 0))
	}
	for _, line := range out.lines("uuids") {
		major, majorErr := strconv.ParseUint(word(line, 0), 16, 32)
		minor, minorErr := strconv.ParseUint(word(line, 1), 16, 32)
		if majorErr == nil && minorErr == nil {
			uuids[fmt.Sprintf("%d:%d", major, minor)] = escape(path.Base(word(line, 2)))
		}
	}
	var lines []string
	for _, line := range out.lines("file-systems") {
		fsType, device, source := word(line, 1), word(line, 2), word(line, 4)
		id := cmp.Or(uuids[device], uuids[source])
		if fsType == "zfs" {
			id = source
		}
		lines = append(lines, strings.TrimSpace(strings.Join([]string{word(line, 0), fsType, device, word(line, 3), id}, " ")))
	}
	return lines
}

func parseMount(line string) mount {
	return mount{target: unescape(word(line, 0)), fsType: word(line, 1), device: word(line, 2), root: unescape(word(line, 3)), id: word(line, 4)}
}

// replaces is true if m shows other files than the baseline's mount at its target.
func (m mount) replaces(old mount, sameBoot bool) bool {
	haveIDs := m.id != "" && old.id != ""
	// Each update of such a system mounts /etc and /usr from another directory.
	systemImage := strings.Contains(old.root, "/ostree/")
	switch {
	case old.fsType == "":
		return false
	case haveIDs && m.id != old.id, m.root != old.root && !systemImage:
		return true
	case sameBoot:
		return m.device != old.device
	}
	return m.fsType != old.fsType
}

// repeats is true for a copy of the mount below, as mount propagation creates.
func (m mount) repeats(below mount) bool { return m.device == below.device && m.root == below.root }

func (m mount) difference() difference { return difference{m.change, kindMount, escape(m.target)} }

// mountTable has a host's mounts in the kernel's order.
type mountTable []mount

// compareMounts marks the mounts that are new or show another file system, and adds those that are missing.
// Without a baseline it marks none.
func (b *baseline) compareMounts(out sections) mountTable {
	recorded := b.FileSystems
	if len(recorded) == 0 {
		recorded = b.Mounts
	}
	var table mountTable
	for _, line := range fileSystems(out) {
		table = append(table, parseMount(line))
	}
	before, seen := map[string][]mount{}, map[string][]mount{}
	for _, line := range recorded {
		m := parseMount(line)
		before[m.target] = append(before[m.target], m)
	}
	// What an automounter of the baseline mounts comes and goes.
	var automounts []string
	for _, m := range table {
		if m.fsType == "autofs" && len(before[m.target]) > 0 {
			automounts = append(automounts, m.target)
		}
	}
	for i := range table {
		m := &table[i]
		stack, below := before[m.target], seen[m.target]
		m.newTarget = len(stack) == 0
		switch {
		case len(recorded) == 0, m.target == "/", withinAny(m.target, automounts):
		case len(below) < len(stack):
			if m.replaces(stack[len(below)], out.text("listed-boot-id") == b.BootID) {
				m.change = changed
			}
		case len(below) == 0, below[len(below)-1].change == added, !m.repeats(below[len(below)-1]):
			m.change = added
		}
		seen[m.target] = append(below, *m)
	}
	for _, target := range slices.Sorted(maps.Keys(before)) {
		if gone := len(seen[target]) == 0 && target != "/"; gone && !withinAny(target, automounts) {
			table = append(table, mount{target: target, change: missing})
		}
	}
	return table
}

// afterUnmounting leaves out the mounts that scripts/sweep.sh removes from a root.
func (t mountTable) afterUnmounting(root string) mountTable {
	return slices.DeleteFunc(slices.Clone(t), func(m mount) bool { return m.change == added && within(m.target, root) })
}

// firstChange returns a mount at or above a path that is not as it was at the claim.
func (t mountTable) firstChange(p string) (mount, bool) {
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
