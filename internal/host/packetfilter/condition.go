package packetfilter

import (
	"cmp"
	"net/netip"
	"strconv"
	"strings"
)

// truth is ordered so that min is "and" and max is "or".
type truth int

const (
	no truth = iota
	maybe
	yes
)

func truthOf(b bool) truth {
	if b {
		return yes
	}
	return no
}

type field int

const (
	unknownField field = iota
	familyField
	protocolField
	portField
	interfaceField
	stateField
	addressField
)

// condition holds if a field has one of the values. The zero value may hold.
type condition struct {
	field field
	// values has ports as FIRST or FIRST:LAST, and interfaces with * for any ending.
	values  []string
	negated bool
}

func (c condition) holds(p Packet) truth {
	if c.field == unknownField || len(c.values) == 0 {
		return maybe
	}
	found := no
	for _, value := range c.values {
		found = max(found, p.has(c.field, value))
	}
	if c.negated {
		return yes - found
	}
	return found
}

var protocolNumbers = map[string]string{"6": "tcp", "17": "udp"}

func (p Packet) has(f field, value string) truth {
	switch f {
	case familyField:
		return truthOf(value == "ip" || value == "ipv4")
	case protocolField:
		return truthOf(cmp.Or(protocolNumbers[value], value) == p.Protocol)
	case portField:
		return p.hasPort(value)
	case interfaceField:
		return p.hasInterface(value)
	case stateField:
		switch strings.ToLower(value) {
		case "new":
			return yes
		case "established", "related", "invalid":
			return no
		}
	case addressField:
		return hasAddress(value)
	}
	return maybe
}

func (p Packet) hasPort(value string) truth {
	from, to, _ := strings.Cut(value, ":")
	first, badFirst := strconv.Atoi(from)
	last, badLast := strconv.Atoi(cmp.Or(to, from))
	if p.Port == 0 || badFirst != nil || badLast != nil {
		return maybe
	}
	return truthOf(first <= p.Port && p.Port <= last)
}

func (p Packet) hasInterface(value string) truth {
	if value == "lo" {
		return no
	}
	// nft prints the index of an interface that it cannot name.
	if _, err := strconv.Atoi(value); err == nil || p.Interface == "" {
		return maybe
	}
	if start, wildcard := strings.CutSuffix(value, "*"); wildcard {
		return truthOf(strings.HasPrefix(p.Interface, start))
	}
	return truthOf(value == p.Interface)
}

// hasAddress knows only that a packet's addresses are unicast and not on loopback.
func hasAddress(value string) truth {
	if !strings.Contains(value, "/") {
		value += "/32"
	}
	prefix, err := netip.ParsePrefix(value)
	switch {
	case err != nil:
		return maybe
	case prefix.Bits() == 0:
		return yes
	case prefix.Addr().IsLoopback() && prefix.Bits() >= 8, prefix.Addr().IsMulticast() && prefix.Bits() >= 4:
		return no
	}
	return maybe
}
