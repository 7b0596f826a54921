package sshhost

import (
	"cmp"
	"regexp"
	"strings"
)

const nft = "nft"

var (
	iptablesTools = []string{"iptables", "iptables-nft", "iptables-legacy", "ip6tables", "ip6tables-nft", "ip6tables-legacy"}
	// iptables creates its tables and built-in chains on first use, and never deletes them.
	builtinTable = regexp.MustCompile(`^(ip6? )?(filter|nat|mangle|raw|security)$`)
	builtinChain = regexp.MustCompile(`^(INPUT|OUTPUT|FORWARD|PREROUTING|POSTROUTING)$`)
	// firewalld keeps the chains of a zone that lost its last source. Only a jump to them has an effect.
	trustedZoneChain = regexp.MustCompile(`(^|_)(IN|OUT|FWD[IO]?|PRE|POST)_trusted(_|$)`)
	quotedText       = regexp.MustCompile(`"(\\.|[^"\\])*"`)
)

// firewallEntry is a table, a chain (with chain set), or a rule or policy (with rule set too).
type firewallEntry struct {
	tool, table, chain, rule string
	// handle identifies a rule for nft.
	handle string
}

func (e firewallEntry) String() string {
	return strings.TrimSpace(strings.Join([]string{e.tool, e.table, e.chain, e.rule}, " "))
}

// target returns the chain to which a rule jumps.
func (e firewallEntry) target() string {
	rule := quotedText.ReplaceAllString(e.rule, `""`)
	return cmp.Or(wordAfter(rule, "-j"), wordAfter(rule, "-g"), wordAfter(rule, "jump"), wordAfter(rule, "goto"))
}

// ignored is true for entries without effect, and for those of fail2ban.
func (e firewallEntry) ignored() bool {
	if trustedZoneChain.MatchString(e.chain) || strings.Contains(e.table+" "+e.chain+" "+e.target(), " f2b-") {
		return true
	}
	accepts := e.rule == "" || e.rule == "policy ACCEPT" || strings.HasSuffix(e.rule, "policy accept;")
	return accepts && builtinTable.MatchString(e.table) && (e.chain == "" || builtinChain.MatchString(e.chain))
}

func parseFirewall(out sections) []firewallEntry {
	entries := parseNft(out.text(nft))
	for _, tool := range iptablesTools {
		entries = append(entries, parseIptables(tool, out.lines(tool))...)
	}
	return entries
}

// parseIptables reads the output of iptables-save.
func parseIptables(tool string, lines []string) []firewallEntry {
	var entries []firewallEntry
	table := ""
	for _, line := range lines {
		entry := firewallEntry{tool: tool, table: table}
		switch {
		case strings.HasPrefix(line, "*"):
			table = line[1:]
			continue
		case strings.HasPrefix(line, ":"):
			entry.chain = word(line[1:], 0)
			if policy := word(line, 1); policy != "-" {
				entry.rule = "policy " + policy
			}
		case strings.HasPrefix(line, "-A "):
			entry.chain, entry.rule, _ = strings.Cut(line[len("-A "):], " ")
		default:
			continue
		}
		entries = append(entries, entry)
	}
	return entries
}

// parseNft reads the output of nft --handle list ruleset. It skips sets and
// maps, whose elements change with traffic.
func parseNft(text string) []firewallEntry {
	var entries []firewallEntry
	table, chain := "", ""
	for line := range strings.SplitSeq(text, "\n") {
		line, handle, _ := strings.CutLast(line, " # handle ")
		entry := firewallEntry{tool: nft, handle: word(handle, 0)}
		switch {
		case strings.HasPrefix(line, "table "):
			table, chain = word(line, 1)+" "+word(line, 2), ""
		case strings.HasPrefix(line, "\tchain "):
			chain = word(line, 1)
		case strings.HasPrefix(line, "\t\t") && chain != "":
			entry.rule = strings.TrimSpace(line)
		case line == "\t}":
			chain = ""
			continue
		default:
			continue
		}
		entry.table, entry.chain = table, chain
		entries = append(entries, entry)
	}
	return entries
}
