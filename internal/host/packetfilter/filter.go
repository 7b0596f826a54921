// Package packetfilter tells from a host's iptables and nftables rules whether a
// new IPv4 connection is certainly dropped. The source of the connection is not
// known, and a rule that the package does not understand may let it pass.
package packetfilter

import (
	"slices"
)

// Packet is the first packet of a connection from another machine or a pod.
type Packet struct {
	// Forwarded is true for a packet that the host routes, and false for one to the host itself.
	Forwarded bool
	// Protocol is tcp or udp.
	Protocol string
	// Port is the destination port, or 0 if it is not known.
	Port int
	// Interface is where the packet arrives, or empty if that is not known. It is not lo.
	Interface string
}

// Rules are the filter tables of a host.
type Rules struct{ tables []*table }

// Parse reads the output of nft --json list ruleset, and that of iptables-save for each backend.
// The first backend is nftables, if the host's iptables has it.
// It leaves out firewalld's rules, and output that is incomplete.
func Parse(nft string, iptables ...string) Rules {
	ruleset := readRuleset(nft)
	var tables []*table
	saved := false
	for n, text := range iptables {
		t, sharedWithNFT := parseIPTables(text), n == 0
		misleading := sharedWithNFT && ruleset.mayMisleadIPTables()
		if t == nil || misleading {
			continue
		}
		saved = saved || sharedWithNFT
		_, firewalld := t.chains["INPUT_ZONES"]
		if !firewalld {
			tables = append(tables, t)
		}
	}
	return Rules{append(tables, ruleset.tables(saved)...)}
}

// Blocker names the firewall that certainly drops a packet; empty if it may pass.
// The policy of iptables' chain FORWARD does not count, because a rule can be appended to it.
func (r Rules) Blocker(p Packet) string {
	for _, t := range r.tables {
		for _, h := range t.hooks {
			if h.forward != p.Forwarded {
				continue
			}
			if o := t.run(h.chain, p, map[string]outcome{}); !o.accepts && (h.dropPolicy || !o.returns) {
				return t.name
			}
		}
	}
	return ""
}

type table struct {
	name   string
	hooks  []hook
	chains map[string][]rule
}

// hook is a chain that the kernel calls.
type hook struct {
	chain               string
	forward, dropPolicy bool
}

type rule struct {
	conditions []condition
	verdict    verdict
	target     string
}

type verdict int

const (
	proceed verdict = iota
	accept
	drop
	leave
	jump
	goTo
)

// outcome is what a chain may do with a packet, besides dropping it.
type outcome struct{ accepts, returns bool }

// run follows both branches of each rule that may apply. Known holds the chains that were already run.
func (t *table) run(chain string, p Packet, known map[string]outcome) (o outcome) {
	if o, seen := known[chain]; seen {
		return o
	}
	rules, exists := t.chains[chain]
	if !exists {
		return outcome{accepts: true}
	}
	known[chain] = outcome{accepts: true} // ends a loop
	defer func() { known[chain] = o }()
	for _, r := range rules {
		applies := r.applies(p)
		if applies == no {
			continue
		}
		ends := true
		switch r.verdict {
		case proceed:
			ends = false
		case accept:
			o.accepts = true
		case leave:
			o.returns = true
		case jump:
			called := t.run(r.target, p, known)
			o.accepts, ends = called.accepts, !called.returns
		case goTo:
			called := t.run(r.target, p, known)
			o = outcome{called.accepts, o.returns || called.returns}
		}
		if o.accepts || (ends && applies == yes) {
			return o
		}
	}
	return outcome{returns: true}
}

func (r rule) applies(p Packet) truth {
	all := yes
	for _, c := range r.conditions {
		all = min(all, c.holds(p))
	}
	return all
}

// with returns a copy of the rule with more conditions.
func (r rule) with(conditions ...condition) rule {
	r.conditions = slices.Concat(r.conditions, conditions)
	return r
}
