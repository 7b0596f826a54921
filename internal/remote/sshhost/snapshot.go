package sshhost

import (
	"maps"
	"regexp"
	"slices"
	"strings"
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

// kinds is the order in which differences are named.
var kinds = []kind{kindUser, kindFile, kindGroup, kindService, kindListener, kindMount, kindLink, kindRoute, kindRoutingRule, kindSwap, kindSELinux, kindFirewall, kindPath}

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
)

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

func parseSnapshot(out sections) snapshot {
	s := snapshot{}
	for _, line := range out.lines("files") {
		if content, path, ok := strings.Cut(line, "  /"); ok && !volatileFile.MatchString("/"+path) {
			if volatileContent.MatchString("/" + path) {
				content = ""
			}
			// A watched symbolic link has two lines: its content and its target.
			s.add(kindFile, "/"+path, s[kindFile][escape("/"+path)]+content)
		}
	}
	for _, path := range out["paths"] {
		s.add(kindPath, path, "")
	}
	for k, section := range map[kind]string{kindUser: "users", kindGroup: "groups"} {
		for _, line := range out.lines(section) {
			name, detail, _ := strings.Cut(line, ":")
			s.add(k, name, detail)
		}
	}
	for k, section := range map[kind]string{kindRoutingRule: "routing-rules", kindSwap: "swap", kindSELinux: "selinux"} {
		for _, line := range out.lines(section) {
			s.add(k, strings.Join(strings.Fields(line), " "), "")
		}
	}
	s.addServices(out)
	s.addListeners(out)
	s.addMounts(out)
	s.addNetwork(out)
	return s
}

// addServices leaves out what starts on demand.
func (s snapshot) addServices(out sections) {
	for block := range strings.SplitSeq(out.text("services"), "\n\n") {
		unit := properties(block)
		onDemand := unit["Type"] == "dbus" || unit["TriggeredBy"] != "" || unit["UnitFileState"] == "static" || strings.Contains(unit["Id"], "getty@")
		if unit["Id"] != "" && unit["Transient"] != "yes" && !onDemand {
			s.add(kindService, unit["Id"], "")
		}
	}
}

func (s snapshot) addListeners(out sections) {
	ephemeral := out.text("ephemeral-ports")
	first, last := number(word(ephemeral, 0)), number(word(ephemeral, 1))
	for _, line := range out.lines("listeners") {
		name := word(line, 0) + " " + word(line, 4)
		port := number(name[strings.LastIndex(name, ":")+1:])
		if (port < first || port > last) && !volatileListener.MatchString(name) {
			s.add(kindListener, name, "")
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
	for _, entry := range parseFirewall(out) {
		if !entry.ignored() {
			s.add(kindFirewall, entry.String(), "")
		}
	}
}

func linkName(line string) string {
	name, _, _ := strings.Cut(strings.TrimSuffix(word(line, 1), ":"), "@")
	return name
}

func routeName(line string) string { return strings.Replace(line, " linkdown", "", 1) }

// differences names everything that is new, changed or missing in a later snapshot.
func (s snapshot) differences(later snapshot) []string {
	var found []string
	for _, k := range kinds {
		for _, name := range slices.Sorted(maps.Keys(later[k])) {
			if detail, ok := s[k][name]; !ok {
				found = append(found, "new "+string(k)+" "+name)
			} else if detail != later[k][name] {
				found = append(found, "changed "+string(k)+" "+name)
			}
		}
		for _, name := range slices.Sorted(maps.Keys(s[k])) {
			// A reboot empties /run, the kubelet deletes old pod logs, and kubeadm reset deletes lost+found.
			disposable := k == kindPath && (strings.HasPrefix(name, "/run/") || strings.HasPrefix(name, "/var/log/") || strings.HasSuffix(name, "/lost+found"))
			if _, ok := later[k][name]; !ok && !disposable {
				found = append(found, "missing "+string(k)+" "+name)
			}
		}
	}
	return found
}
