package sshhost

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"opdev.io/guestcluster/internal/host/hostjob"
)

// kind is a class of things that verification compares. It is part of stored baselines.
type kind string

const (
	kindFile        kind = "file"
	kindUser        kind = "user"
	kindGroup       kind = "group"
	kindService     kind = "running service"
	kindListener    kind = "listener"
	kindMount       kind = "mount"
	kindLink        kind = "link"
	kindRoute       kind = "route"
	kindRoutingRule kind = "routing rule"
	kindSwap        kind = "swap"
	kindSELinux     kind = "SELinux mode"
	kindFirewall    kind = "firewall entry"
	kindPath        kind = "path"
)

// Kinds that a baseline may lack, because an earlier release took it or the host lacked a tool.
const (
	kindPackage      kind = "package"
	kindAddress      kind = "address"
	kindRoutingRule6 kind = "IPv6 routing rule"
	// These hold only what has a cluster's signature.
	kindIPSet    kind = "ipset"
	kindPin      kind = "eBPF pin"
	kindTCFilter kind = "tc filter"
	kindISCSI    kind = "iSCSI target"
	// These guide the reset, and are not compared.
	kindOtherRoute kind = "other route"
	kindIPsec      kind = "IPsec policy"
	kindFileOwner  kind = "file owner"
	kindAbsent     kind = hostjob.AbsentKind
	// kindEmpty is only for the controller, which warns of volumes that have lost their data.
	kindEmpty kind = hostjob.EmptyKind
	// kindListenerUnit is the unit file of the service whose main process holds a listener.
	kindListenerUnit kind = "listener unit"
)

// kinds are those that are compared, in the order in which differences are named.
var kinds = []kind{
	kindUser, kindPackage, kindFile, kindGroup, kindService, kindListener, kindMount, kindLink, kindAddress, kindRoute, kindRoutingRule, kindRoutingRule6,
	kindSwap, kindSELinux, kindFirewall, kindIPSet, kindPin, kindTCFilter, kindISCSI, kindPath,
}

// optionalKinds names the section of each kind that a baseline may lack. A snapshot has the kind, if only empty, when the script printed that section.
var optionalKinds = map[kind]string{
	kindPackage: "packages", kindAddress: "all-addresses", kindRoutingRule6: "routing-rules6",
	kindIPSet: "ipsets", kindPin: "ebpf-pins", kindTCFilter: "tc-filters", kindISCSI: "iscsi-targets",
	kindOtherRoute: "all-routes", kindIPsec: "ipsec-policies", kindFileOwner: "file-owners", kindAbsent: "absent-directories",
}

// What comes and goes on an idle host.
var (
	volatileFile = regexp.MustCompile(`^/etc/systemd/system/(.*/)?snap-.*\.mount$`)
	// The units of a snap name its revision, which every automatic refresh changes.
	volatileContent = regexp.MustCompile(`^/etc/systemd/(system|user)/snap\.[^/]+$`)
	volatileMount   = regexp.MustCompile(`^/(run/(user|credentials|snapd)/|snap/|run/netns$|sys/fs/bpf$|sys/kernel/debug/tracing$)`)
	// The kernel creates these with their module, and they cannot be deleted.
	fallbackLink = regexp.MustCompile(`^(tunl0|sit0|ip6tnl0|gre0|gretap0|erspan0)$`)
	// DHCP and NTP clients, and the X11 forwarding of logins.
	volatileListener = regexp.MustCompile(`^udp .*:(68|123|546)$|^tcp (127\.0\.0\.1|\[::1\]):60[1-6]\d$`)
	volatileRoute    = regexp.MustCompile(` proto (kernel|dhcp|ra|redirect)\b| expires `)
	// The first NFSv3 mount starts these daemons, which choose their ports at random.
	onDemandProcess = regexp.MustCompile(`\("(rpc\.statd|rpcbind)",`)
	listenerProcess = regexp.MustCompile(`",pid=(\d+),`)
	unitInstance    = regexp.MustCompile(`@.*\.`)
)

// onDemand is the detail of a listener of an onDemandProcess.
const onDemand = "on demand"

// snapshot holds the escaped names of things, and a detail that must not change either.
type snapshot map[kind]map[string]string

func (s snapshot) add(k kind, name, detail string) {
	if s[k] == nil {
		s[k] = map[string]string{}
	}
	s[k][escape(name)] = escape(detail)
}

func (s snapshot) has(k kind, name string) bool {
	_, ok := s[k][escape(name)]
	return ok
}

// records is false for a kind about which the snapshot says nothing.
func (s snapshot) records(k kind) bool { return s[k] != nil || optionalKinds[k] == "" }

// added returns the sorted, unescaped names that are new in a later snapshot.
func (s snapshot) added(later snapshot, k kind) []string {
	var names []string
	for _, name := range slices.Sorted(maps.Keys(later[k])) {
		if _, ok := s[k][name]; !ok && s.records(k) {
			names = append(names, unescape(name))
		}
	}
	return names
}

func parseSnapshot(out sections) snapshot {
	s := snapshot{}
	for k, section := range optionalKinds {
		if out.has(section) {
			s[k] = map[string]string{}
		}
	}
	for _, line := range out.lines("files") {
		if content, path, ok := strings.Cut(line, "  /"); ok && !volatileFile.MatchString("/"+path) {
			if volatileContent.MatchString("/" + path) {
				content = ""
			}
			// A watched symbolic link has two lines: its content and its target.
			s.add(kindFile, "/"+path, s[kindFile][escape("/"+path)]+content)
		}
	}
	for k, section := range map[kind]string{kindPath: "paths", kindAbsent: "absent-directories", kindEmpty: "empty-directories"} {
		for _, path := range out[section] {
			s.add(k, path, "")
		}
	}
	for k, section := range map[kind]string{kindUser: "users", kindGroup: "groups"} {
		for _, line := range out.lines(section) {
			name, detail, _ := strings.Cut(line, ":")
			s.add(k, name, detail)
		}
	}
	for k, section := range map[kind]string{kindRoutingRule: "routing-rules", kindRoutingRule6: "routing-rules6", kindSwap: "swap", kindSELinux: "selinux"} {
		for _, line := range out.lines(section) {
			s.add(k, strings.Join(strings.Fields(line), " "), "")
		}
	}
	s.addServices(out)
	s.addListeners(out)
	s.addMounts(out)
	s.addNetwork(out)
	s.addAddresses(out)
	s.addSigned(out)
	s.addPackages(out)
	return s
}

// addServices leaves out what starts on demand.
func (s snapshot) addServices(out sections) {
	for block := range strings.SplitSeq(out.text("services"), "\n\n") {
		unit := properties(block)
		triggered := unit["Type"] == "dbus" || unit["TriggeredBy"] != "" || unit["UnitFileState"] == "static" || strings.Contains(unit["Id"], "getty@")
		if unit["Id"] != "" && unit["Transient"] != "yes" && !triggered {
			s.add(kindService, unit["Id"], "")
		}
	}
}

func (s snapshot) addListeners(out sections) {
	ephemeral := out.text("ephemeral-ports")
	first, last := number(word(ephemeral, 0)), number(word(ephemeral, 1))
	units := map[string]string{}
	for block := range strings.SplitSeq(out.text("services"), "\n\n") {
		unit := properties(block)
		units[unit["MainPID"]] = unitInstance.ReplaceAllString(unit["Id"], "@.")
	}
	for _, line := range out.lines("listeners") {
		name := word(line, 0) + " " + word(line, 4)
		port := number(name[strings.LastIndex(name, ":")+1:])
		switch {
		case port >= first && port <= last, volatileListener.MatchString(name):
		case onDemandProcess.MatchString(line):
			s.add(kindListener, name, onDemand)
		default:
			s.add(kindListener, name, "")
			for _, process := range listenerProcess.FindAllStringSubmatch(line, -1) {
				if unit := units[process[1]]; unit != "" {
					s.add(kindListenerUnit, name, unitDir+unit)
				}
			}
		}
	}
}

// addMounts leaves out what an automounter mounts.
func (s snapshot) addMounts(out sections) {
	var automounts []string
	for _, line := range out.lines("mounts") {
		target, fileSystem := unescape(word(line, 0)), word(line, 1)
		if volatileMount.MatchString(target) || slices.ContainsFunc(automounts, func(a string) bool { return strings.HasPrefix(target+"/", a) }) {
			continue
		}
		if fileSystem == "autofs" {
			automounts = append(automounts, target+"/")
		}
		s.add(kindMount, target, fileSystem)
	}
}

func (s snapshot) addNetwork(out sections) {
	for _, line := range out.lines("links") {
		if name := linkName(line); !fallbackLink.MatchString(name) {
			s.add(kindLink, name, "")
		}
	}
	for _, line := range out.lines("routes") {
		if !volatileRoute.MatchString(line) {
			s.add(kindRoute, routeName(line), "")
		}
	}
	for _, line := range out.lines("all-routes") {
		if table := wordAfter(line, "table"); (table != "" && table != "local" || directRoute.MatchString(line)) && !strings.Contains(line, " expires ") {
			s.add(kindOtherRoute, routeName(line), "")
		}
	}
	for _, line := range out.lines("ipsec-policies") {
		if direction := wordAfter(line, "dir"); direction != "" {
			s.add(kindIPsec, "src "+wordAfter(line, "src")+" dst "+wordAfter(line, "dst")+" dir "+direction, "")
		}
	}
	for _, entry := range parseFirewall(out) {
		if !entry.ignored() {
			s.add(kindFirewall, entry.String(), "")
		}
	}
}

// addAddresses leaves out those that expire, and the link-local ones.
func (s snapshot) addAddresses(out sections) {
	for _, line := range out.lines("all-addresses") {
		if wordAfter(line, "valid_lft") == "forever" && wordAfter(line, "scope") != "link" {
			s.add(kindAddress, addressName(line), "")
		}
	}
}

// addSigned adds the kinds that hold only what has a cluster's signature.
func (s snapshot) addSigned(out sections) {
	for _, name := range out.lines("ipsets") {
		if clusterIPSet.MatchString(name) {
			s.add(kindIPSet, name, "")
		}
	}
	for _, line := range out.lines("ebpf-pins") {
		if fileType, path, _ := strings.Cut(line, " "); strings.HasPrefix(path, "/sys/fs/bpf/") {
			s.add(kindPin, path, fileType)
		}
	}
	for _, line := range out.lines("tc-filters") {
		if m := clusterTCFilter.FindStringSubmatch(line); m != nil {
			s.add(kindTCFilter, strings.Join(m[1:], " "), "")
		}
	}
	for _, line := range out.lines("iscsi-targets") {
		if target := word(line, 1); clusterISCSITarget.MatchString(target) {
			s.add(kindISCSI, target, "")
		}
	}
}

func addressName(line string) string { return word(line, 3) + " dev " + word(line, 1) }

func linkName(line string) string {
	name, _, _ := strings.Cut(strings.TrimSuffix(word(line, 1), ":"), "@")
	return name
}

func routeName(line string) string { return strings.Replace(line, " linkdown", "", 1) }
