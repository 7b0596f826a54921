package sshhost

import (
	"net/netip"
	"regexp"
	"slices"

	"opdev.io/guestcluster/internal/host/podnetwork"
)

// These are parts of what nft prints for a rule that iptables has added.
// If nft cannot translate an extension of iptables, it prints the extension's name.
const (
	// nft does not show the text of a comment. It leaves a second space, or names the match.
	hiddenComment = ` (?:xt match "?comment"?)? `
	nodeSubnet    = `(\S+/24)`
	tunnelOutput  = `oifname "` + podnetwork.Link + `"`
	masquerade    = `counter (?:masquerade|xt target "?MASQUERADE"?)$`
)

// podNetworkRules match the table, the chain and the whole text of each rule that the built-in pod network adds
// with iptables. They capture the node's subnet, if the rule has it.
var podNetworkRules = []*regexp.Regexp{
	regexp.MustCompile(`^ip filter FORWARD ip [sd]addr ` + nodeSubnet + hiddenComment + `counter accept$`),
	regexp.MustCompile(`^ip filter FORWARD ip saddr ` + nodeSubnet + ` ip daddr \S+` + hiddenComment +
		`counter (?:reject|xt target "?REJECT"?)$`),
	regexp.MustCompile(`^ip nat POSTROUTING ip saddr ` + nodeSubnet + ` ip daddr != \S+` + hiddenComment +
		`(?:fib daddr type != multicast|xt match "?addrtype"?) ` + masquerade),
	regexp.MustCompile(`^ip nat POSTROUTING (?:` + tunnelOutput + ` ip saddr != \S+|ip saddr != \S+ ` + tunnelOutput + `)` +
		hiddenComment + masquerade),
	regexp.MustCompile(`^ip mangle PREROUTING ip saddr ` + nodeSubnet + hiddenComment +
		`(?:ct direction reply ct original daddr \S+|xt match "?conntrack"?) ` +
		`counter (?:meta mark set .* 0x0*1000|xt target "?MARK"?)$`),
}

// isPodNetworkRule is true for a rule that the built-in pod network has added with iptables, as nft shows it.
func (t traces) isPodNetworkRule(e firewallEntry) bool {
	return slices.ContainsFunc(podNetworkRules, func(rule *regexp.Regexp) bool {
		match := rule.FindStringSubmatch(e.table + " " + e.chain + " " + e.rule)
		if len(match) < 2 {
			return match != nil
		}
		// The subnet of a cluster's only node can be the whole pod CIDR.
		subnet, err := netip.ParsePrefix(match[1])
		return err == nil && slices.ContainsFunc(t.podCIDRs, subnet.Overlaps)
	})
}
