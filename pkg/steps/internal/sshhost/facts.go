package sshhost

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
)

var (
	machineIDPattern = regexp.MustCompile(`^[0-9a-f]{32}$`)
	uidPattern       = regexp.MustCompile(`^[-\w.]{1,64}$`)
	architectures    = map[string]string{"x86_64": "amd64", "aarch64": "arm64"}
)

// Facts is what one inspection read from a host.
type Facts struct {
	v1alpha1.HostNodeInfo
	// Prefix is InternalIP with the length of its subnet.
	Prefix netip.Prefix
	// SSHInterface is the interface that SSH reached, if that is known.
	SSHInterface string
	// ResolvConf is the path of the resolver file that suits pods. If none does, ResolvConfText may hold one.
	ResolvConf, ResolvConfText string
	// Time is the host's clock.
	Time time.Time
	// Claim is the content of the claim file, if there is a valid one.
	Claim *v1alpha1.HostClaim

	hasClaimFile    bool
	claimActive     bool
	hasReleasedFile bool
	// released is the claim that the last reset removed.
	released  *v1alpha1.HostClaim
	missing   []string
	occupants []string
	disks     []disk
	// required is the Node address that the target names.
	required string
	// missingModules are the kernel modules that an installation needs and cannot load.
	missingModules []string
	// mergesStreams is true if the login sends standard error to standard output.
	mergesStreams bool
	loginShell    string
}

type disk struct {
	path      string
	freeMiB   int64
	hasInodes bool
}

// Inspect reads the facts. It writes nothing to the host.
func (h *Host) Inspect(ctx context.Context) (*Facts, error) {
	facts, _, err := h.inspect(ctx, sshconn.Command{Name: "inspect the host", Script: factsScript})
	return facts, err
}

// inspect runs a command that includes factsScript.
func (h *Host) inspect(ctx context.Context, command sshconn.Command) (*Facts, sections, error) {
	out, err := h.Run(ctx, command)
	if err != nil {
		return nil, nil, err
	}
	s := parseSections(out)
	facts := targetFacts(s, h.target)
	_, facts.mergesStreams = sshconn.CutMerged(out)
	return facts, s, nil
}

// parseFacts keeps every value within the bounds of HostNodeInfo. The Node gets the preferred address if the host has it.
func parseFacts(s sections, preferred string) *Facts {
	release, machine := properties(s.text("os-release")), word(s.text("kernel"), 1)
	f := &Facts{
		HostNodeInfo: v1alpha1.HostNodeInfo{
			BootID:          bounded(s.text("boot-id"), 64),
			Hostname:        bounded(s.text("hostname"), 253),
			Architecture:    bounded(cmp.Or(architectures[machine], machine), 32),
			OperatingSystem: bounded(strings.Trim(release["ID"]+"-"+release["VERSION_ID"], "-"), 63),
			KernelVersion:   bounded(word(s.text("kernel"), 0), 128),
			CgroupVersion:   int32(number(s.text("cgroup"))),
			CPUs:            int32(number(s.text("cpus"))),
			MemoryMiB:       number(wordAfter(s.text("memory"), "MemTotal:")) >> 10,
			NodeFS:          parseFileSystem(s.text("nodefs")),
			ImageFS:         parseFileSystem(s.text("imagefs")),
		},
		Time:         time.Unix(number(s.text("time")), 0),
		Claim:        parseClaim(s.lines("claim")),
		hasClaimFile: s.has("claim"),
		claimActive:  word(s.text("claim"), 0) == "active",
		released:     parseClaim(s.lines("released")),
		missing:      s.lines("missing"),
		occupants:    slices.Compact(slices.Sorted(slices.Values(s.lines("occupants")))),
	}
	f.hasReleasedFile = s.has("released")
	f.missingModules, f.loginShell = s.lines("missing-modules"), bounded(s.text("login-shell"), maxItemLength)
	if id := s.text("machine-id"); machineIDPattern.MatchString(id) {
		f.MachineID = id
	}
	if a := choose(s, parseAddresses(s), preferred); a.prefix.IsValid() {
		f.Interface, f.Prefix, f.InternalIP = a.link, a.prefix, a.prefix.Addr().String()
	}
	for _, line := range s.lines("disks") {
		var path string
		var blockSize, blocks, freeBlocks, inodes, freeInodes int64
		if _, err := fmt.Sscan(line, &path, &blockSize, &blocks, &freeBlocks, &inodes, &freeInodes); err != nil {
			continue
		}
		if path == "/" {
			f.RootVolumeGiB = blockSize * blocks >> 30
		}
		// btrfs has no inode limit and reports zero.
		f.disks = append(f.disks, disk{path, blockSize * freeBlocks >> 20, inodes == 0 || freeInodes >= minFreeInodes})
	}
	return f
}

// parseFileSystem reads the output of print_file_system.
func parseFileSystem(text string) *v1alpha1.HostFileSystem {
	var blockSize, blocks, freeBlocks, inodes, freeInodes int64
	if _, err := fmt.Sscan(text, &blockSize, &blocks, &freeBlocks, &inodes, &freeInodes); err != nil {
		return nil
	}
	return &v1alpha1.HostFileSystem{CapacityMiB: blockSize * blocks >> 20, AvailableMiB: blockSize * freeBlocks >> 20, Inodes: inodes, InodesFree: freeInodes}
}

func parseClaim(lines []string) *v1alpha1.HostClaim {
	var claim v1alpha1.HostClaim
	if len(lines) != 2 || json.Unmarshal([]byte(lines[1]), &claim) != nil {
		return nil
	}
	for _, uid := range []string{string(claim.ClusterUID), string(claim.HostUID), string(claim.ConsumerUID)} {
		if !uidPattern.MatchString(uid) {
			return nil
		}
	}
	return &claim
}

func bounded(text string, length int) string {
	return v1alpha1.Truncate(sshconn.Printable(text), length)
}

// number returns 0 for anything but a number.
func number(text string) int64 {
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		return 0
	}
	return n
}
