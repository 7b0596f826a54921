package packetfilter

import (
	"regexp"
	"slices"
	"strings"
)

var (
	iptablesWord   = regexp.MustCompile(`"(\\.|[^"\\])*"|\S+`)
	iptablesFields = map[string]field{
		"-p": protocolField, "-i": interfaceField, "-s": addressField, "-d": addressField,
		"--dport": portField, "--dports": portField, "--state": stateField, "--ctstate": stateField,
	}
	// plainModules add no condition besides their options.
	plainModules     = []string{"tcp", "udp", "multiport", "state", "conntrack", "comment"}
	iptablesVerdicts = map[string]verdict{
		"ACCEPT": accept, "DROP": drop, "REJECT": drop, "RETURN": leave,
		"LOG": proceed, "NFLOG": proceed, "AUDIT": proceed, "MARK": proceed, "CONNMARK": proceed, "TCPMSS": proceed,
	}
)

// parseIPTables returns the table filter, or nil.
func parseIPTables(text string) *table {
	_, text, _ = strings.Cut("\n"+text, "\n*filter\n")
	text, _, complete := strings.Cut(text, "\nCOMMIT")
	if !complete {
		return nil
	}
	t := &table{name: "iptables", chains: map[string][]rule{}}
	for line := range strings.Lines(text) {
		words := iptablesWord.FindAllString(line, -1)
		if len(words) < 2 {
			continue
		}
		if words[0] == "-A" {
			t.chains[words[1]] = append(t.chains[words[1]], parseIPTablesRule(words[2:]))
		} else if chain, declared := strings.CutPrefix(words[0], ":"); declared {
			t.declare(chain, words[1])
		}
	}
	return t
}

func (t *table) declare(chain, policy string) {
	t.chains[chain] = nil
	switch chain {
	case "INPUT":
		t.hooks = append(t.hooks, hook{chain: chain, dropPolicy: policy == "DROP"})
	case "FORWARD":
		t.hooks = append(t.hooks, hook{chain: chain, forward: true})
	case "ufw-before-input":
		t.name = "ufw"
	}
}

func parseIPTablesRule(words []string) (r rule) {
	for at := 0; at+1 < len(words); at++ {
		option, value := words[at], words[at+1]
		switch f, known := iptablesFields[option]; {
		case option == "-j":
			if r.verdict, known = iptablesVerdicts[value]; !known {
				r.verdict, r.target = jump, value // a target that is no chain may accept
			}
			return r
		case option == "-g":
			r.verdict, r.target = goTo, value
			return r
		case known:
			if start, wildcard := strings.CutSuffix(value, "+"); wildcard {
				value = start + "*"
			}
			r.conditions = append(r.conditions, condition{f, strings.Split(value, ","), at > 0 && words[at-1] == "!"})
			at++
		case option == "--comment", option == "-m" && slices.Contains(plainModules, value):
			at++
		case option != "!":
			r.conditions = append(r.conditions, condition{})
		}
	}
	return r
}
