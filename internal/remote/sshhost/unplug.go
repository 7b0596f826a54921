package sshhost

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// The names that Kubernetes, common pod networks and Guestcluster use. A reset
// deletes what has such a name and is not in the baseline.
var (
	clusterLink    = regexp.MustCompile(`^(cni0|kube-(ipvs0|bridge|dummy-if)|nodelocaldns|flannel[-.\w]+|vxlan(-v6)?\.calico|cilium_\w+|lxc_health|cali[0-9a-f]{11}|lxc[0-9a-f]{12}|veth[0-9a-f]{8})$`)
	clusterTable   = regexp.MustCompile(`^\w+ (kube-proxy|calico|(cni_|flannel-|guestcluster)[-\w]*)$`)
	clusterChain   = regexp.MustCompile(`^(KUBE-|CNI-|GUESTCLUSTER|FLANNEL-|CILIUM_|cali-)[-\w.]*$`)
	clusterComment = regexp.MustCompile(`comment "?(guestcluster|cali:|cilium|flanneld)`)
)

// unplugArgs returns the arguments of scripts/unplug.sh.
func unplugArgs(before snapshot, now sections) []string {
	var args []string
	if commands := ipCommands(before, now); commands != "" {
		args = append(args, "ip", commands)
	}
	// iptables-nft and nft show the same rules. Each must be deleted only once.
	hasIptables := now.has("iptables-nft") || now.has("iptables")
	tables := map[string][]firewallEntry{}
	for _, e := range parseFirewall(now) {
		if e.ignored() || before.has(kindFirewall, e.String()) || e.tool == nft && hasIptables && builtinTable.MatchString(e.table) {
			continue
		}
		if clusterTable.MatchString(e.table) || clusterChain.MatchString(e.chain) || clusterChain.MatchString(e.target()) || clusterComment.MatchString(e.rule) {
			tables[e.tool+" "+e.table] = append(tables[e.tool+" "+e.table], e)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(tables)) {
		if entries := tables[key]; entries[0].tool == nft {
			args = append(args, nft, nftCommands(entries))
		} else {
			args = append(args, entries[0].tool, iptablesCommands(entries))
		}
	}
	return args
}

// clusterProtocols returns our route protocol, and those of Calico's Felix and
// BIRD unless the host's owner uses them too.
func clusterProtocols(before snapshot) map[string]bool {
	protocols := map[string]bool{"80": true, "bird": true}
	for route := range before[kindRoute] {
		delete(protocols, wordAfter(route, "proto"))
	}
	protocols[strconv.Itoa(RouteProtocol)] = true
	return protocols
}

func ipCommands(before snapshot, now sections) string {
	var b strings.Builder
	protocols := clusterProtocols(before)
	for _, line := range now.lines("routes") {
		if protocols[wordAfter(line, "proto")] && !volatileRoute.MatchString(line) && !before.has(kindRoute, routeName(line)) {
			fmt.Fprintf(&b, "route delete %s\n", routeName(line))
		}
	}
	// The kernel's IP-in-IP device cannot be deleted.
	if strings.Contains(b.String(), " dev tunl0 ") {
		b.WriteString("address flush dev tunl0\n")
	}
	for _, line := range now.lines("links") {
		if name := linkName(line); clusterLink.MatchString(name) && !before.has(kindLink, name) {
			fmt.Fprintf(&b, "link delete dev %s\n", name)
		}
	}
	return b.String()
}

// iptablesCommands deletes entries of one table. A chain precedes its rules in entries.
func iptablesCommands(entries []firewallEntry) string {
	var rules, chains strings.Builder
	flushed := map[string]bool{}
	for _, e := range entries {
		switch {
		case flushed[e.chain]:
		case e.rule == "":
			flushed[e.chain] = true
			fmt.Fprintf(&rules, "-F %s\n", e.chain)
			fmt.Fprintf(&chains, "-X %s\n", e.chain)
		default:
			fmt.Fprintf(&rules, "-D %s %s\n", e.chain, e.rule)
		}
	}
	return "*" + entries[0].table + "\n" + rules.String() + chains.String() + "COMMIT\n"
}

// nftCommands deletes entries of one table.
func nftCommands(entries []firewallEntry) string {
	var rules, chains strings.Builder
	for _, e := range entries {
		switch {
		case e.chain == "":
			return "delete table " + e.table + "\n"
		case e.rule == "":
			fmt.Fprintf(&chains, "delete chain %s %s\n", e.table, e.chain)
		case e.handle != "":
			fmt.Fprintf(&rules, "delete rule %s %s handle %d\n", e.table, e.chain, number(e.handle))
		}
	}
	return rules.String() + chains.String()
}
