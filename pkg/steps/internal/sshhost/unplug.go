package sshhost

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
)

// removals are the arguments of scripts/unplug.sh: pairs of a tool and its input.
type removals []string

// add joins the lines to one input, and does nothing without any.
func (r *removals) add(tool string, lines ...string) {
	if len(lines) > 0 {
		*r = append(*r, tool, strings.Join(lines, "\n")+"\n")
	}
}

// command returns the removals as a command. It does nothing if the host has rebooted since it printed seen.
func (r removals) command(seen sections) sshconn.Command {
	return sshconn.Command{
		Script: unplugScript, Args: r,
		Vars: map[string]string{"removals": strconv.Itoa(len(r) / 2), "boot_id": seen.text("network-boot-id")},
	}
}

// unplug returns the removal of what is new since the baseline and has a cluster's signature.
func unplug(before snapshot, seen sections, t traces) removals {
	var r removals
	now := parseSnapshot(seen)
	r.add("tc", tcCommands(before, now)...)
	r.add("-4", ruleCommands(before, now, kindRoutingRule, t)...)
	r.add("-6", ruleCommands(before, now, kindRoutingRule6, t)...)
	v4, v6 := routeCommands(before, now, seen, t)
	r.add("ip6", v6...)
	r.add("ip", slices.Concat(v4, addressCommands(before, now, seen, t), linkCommands(before, now, seen, t))...)
	r = append(r, firewallRemovals(before, seen, t)...)
	for _, name := range before.added(now, kindIPSet) {
		r = append(r, "ipset", name)
	}
	for _, target := range before.added(now, kindISCSI) {
		r = append(r, "iscsi", target)
	}
	files := slices.DeleteFunc(before.added(now, kindFile), func(path string) bool { return !slices.Contains(clusterFiles, path) })
	r.add("rm", append(files, pins(before, now, seen)...)...)
	return r
}

// heal is unplug after the journal was undone. firewalld 2 counts the rules between two
// sources twice when it loads a zone, and so keeps them after their removal until the next reload.
func heal(before snapshot, seen sections, t traces) removals {
	r := unplug(before, seen, t)
	if slices.ContainsFunc(before.added(parseSnapshot(seen), kindFirewall), firewalldSourcePair.MatchString) {
		r = append(r, "firewalld", "")
	}
	return r
}

func tcCommands(before, now snapshot) (commands []string) {
	for _, filter := range before.added(now, kindTCFilter) {
		commands = append(commands, "filter delete "+filter+" bpf")
	}
	return commands
}

// pins returns the new eBPF pins, each before its directory. A program that stays attached to
// a network card drops all traffic once its maps are gone. Where one may, only directories are returned.
func pins(before, now snapshot, seen sections) []string {
	detached := before.records(kindTCFilter) && now.records(kindTCFilter) && !strings.Contains(seen.text("links"), " xdp")
	paths := slices.DeleteFunc(before.added(now, kindPin), func(path string) bool { return !detached && now[kindPin][escape(path)] != "d" })
	slices.Reverse(paths)
	return paths
}

// ruleCommands must stop at the first failure: a host without a rule for the local table is unreachable.
func ruleCommands(before, now snapshot, k kind, t traces) (commands []string) {
	for _, rule := range before.added(now, k) {
		moved := rule == movedLocalRule && before.has(k, localRule)
		if moved && !now.has(k, localRule) {
			commands = append(commands, "rule add pref 0 table local protocol kernel")
		}
		if moved || clusterRoutingRule.MatchString(rule) || podRoutingRule.MatchString(rule) && t.isPodSubnet(wordAfter(rule, "from")) {
			commands = append(commands, "rule delete pref "+strings.Replace(rule, ":", "", 1))
		}
	}
	return commands
}

func routeCommands(before, now snapshot, seen sections, t traces) (v4, v6 []string) {
	routers := map[string]bool{}
	for _, route := range seen.lines("routes") {
		if word(route, 0) == "default" {
			routers[wordAfter(route, "via")] = true
		}
	}
	protocols := clusterProtocols(before)
	cilium := slices.Contains(before.added(now, kindLink), "cilium_host")
	for _, route := range slices.Concat(before.added(now, kindRoute), before.added(now, kindOtherRoute)) {
		protocol, gateway := wordAfter(route, "proto"), wordAfter(route, "via")
		// A pod network's gateway is another node, and not the site's router.
		toNode := t.isNodeRoute(route) && (gateway == "" || !routers[gateway])
		toPods := toNode || throwRoute.MatchString(route) && t.isPodSubnet(word(route, 1))
		switch {
		case !protocols[protocol] && !toPods && !proxyRoute.MatchString(route) && !(cilium && directRoute.MatchString(route)):
		case wordAfter(route, "pref") != "":
			v6 = append(v6, "route delete "+route)
		default:
			v4 = append(v4, "route delete "+route)
		}
	}
	return v4, v6
}

// clusterProtocols returns our route protocol, and those of Calico's Felix and BIRD,
// kube-router and kube-vip unless the host's owner uses them too.
func clusterProtocols(before snapshot) map[string]bool {
	protocols := map[string]bool{"80": true, "bird": true, "17": true, "248": true}
	for _, k := range []kind{kindRoute, kindOtherRoute} {
		for route := range before[k] {
			delete(protocols, wordAfter(route, "proto"))
		}
	}
	protocols[strconv.Itoa(RouteProtocol)] = true
	return protocols
}

func addressCommands(before, now snapshot, seen sections, t traces) (commands []string) {
	added := before.added(now, kindAddress)
	for _, line := range seen.lines("all-addresses") {
		if slices.Contains(added, addressName(line)) && t.isClusterAddress(line) {
			commands = append(commands, "address delete "+addressName(line))
		}
	}
	return commands
}

// linkCommands also deletes the IPsec policies between pod subnets, which take the place of links in Flannel's backend ipsec.
func linkCommands(before, now snapshot, seen sections, t traces) (commands []string) {
	lines := map[string]string{}
	for _, line := range seen.lines("links") {
		lines[linkName(line)] = line
	}
	for _, name := range before.added(now, kindLink) {
		if clusterLink.MatchString(name) || isPodVeth(lines[name]) {
			commands = append(commands, "link delete dev "+name)
		}
	}
	for _, policy := range before.added(now, kindIPsec) {
		if t.isPodSubnet(wordAfter(policy, "src")) && t.isPodSubnet(wordAfter(policy, "dst")) {
			commands = append(commands, "xfrm policy delete "+policy)
		}
	}
	return commands
}

// isPodVeth judges a line of ip link. LXD and Incus name their links as the CNI plugins do,
// so only the bridge or the peer's network namespace shows that one is a pod's.
func isPodVeth(line string) bool {
	onClusterBridge := clusterLink.MatchString(wordAfter(line, "master"))
	toSandbox := strings.HasPrefix(wordAfter(line, "link-netns"), "cni-")
	return vethLink.MatchString(linkName(line)) && (onClusterBridge || toSandbox)
}

// firewallRemovals returns the removal of the cluster's new tables, chains and rules.
func firewallRemovals(before snapshot, now sections, t traces) removals {
	var args removals
	tables := map[string][]firewallEntry{}
	for _, e := range parseFirewall(now) {
		if e.ignored() || before.has(kindFirewall, e.String()) || leftToIptables(e, now) {
			continue
		}
		named := clusterTable.MatchString(e.table) || clusterChain.MatchString(e.chain) || clusterChain.MatchString(e.target())
		if named || clusterRule.MatchString(e.rule) || t.isPodNetworkRule(e) {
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

// leftToIptables is true for nft's view of an entry that iptables shows too, because each must be deleted only once.
// iptables shows nothing of a table in which it cannot read a rule that was written with nft.
func leftToIptables(e firewallEntry, now sections) bool {
	if e.tool != nft || !builtinTable.MatchString(e.table) {
		return false
	}
	tool, table := word(e.table, 0)+"tables", word(e.table, 1)
	saved := slices.Concat(now.lines(tool+"-nft"), now.lines(tool))
	return slices.Contains(saved, "*"+table)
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
