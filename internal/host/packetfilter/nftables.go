package packetfilter

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// nftObject has the fields of a table, chain, rule, set or map. See libnftables-json(5).
type nftObject struct {
	Family, Table, Name string
	Chain, Hook, Policy string
	Flags               json.RawMessage
	Expr                []map[string]json.RawMessage
	Elem                []json.RawMessage
}

// nftKey is the part of a packet that a statement looks at.
type nftKey struct {
	Payload  struct{ Protocol, Field string }
	Meta, CT struct{ Key string }
}

// nftTable is a table with the elements of its named sets and maps.
type nftTable struct {
	*table
	sets map[string][]json.RawMessage
}

// nftRuleset is the output of nft --json list ruleset.
type nftRuleset struct {
	Nftables []struct{ Table, Chain, Rule, Set, Map *nftObject }
	// incomplete is true if nft's output was cut off, so that its rules are not known.
	incomplete bool
}

// omittedByIPTables matches the statements that iptables-save leaves out without an error. They use a set, a map,
// raw bytes of the packet, or a field of TCP or UDP other than the ports and flags.
var omittedByIPTables = regexp.MustCompile(
	`"set":|"@|"base":|"field": ?"(sequence|ackseq|doff|reserved|window|checksum|urgptr|length)"`)

// readRuleset returns an empty ruleset for output that is incomplete.
func readRuleset(text string) (ruleset nftRuleset) {
	if json.Unmarshal([]byte(text), &ruleset) != nil {
		return nftRuleset{incomplete: text != ""}
	}
	return ruleset
}

// mayMisleadIPTables reports whether iptables-save may print a rule of its table filter without one of its matches.
// A rule for a few addresses would then seem to drop everything.
func (ruleset nftRuleset) mayMisleadIPTables() bool {
	for _, item := range ruleset.Nftables {
		if item.Rule == nil || item.Rule.Family+" "+item.Rule.Table != "ip filter" {
			continue
		}
		for _, statement := range item.Rule.Expr {
			if omittedByIPTables.Match(statement["match"]) || omittedByIPTables.Match(statement["vmap"]) {
				return true
			}
		}
	}
	return ruleset.incomplete
}

// tables returns the tables that see IPv4. If saved is true, iptables-save has printed the chains of iptables.
func (ruleset nftRuleset) tables(saved bool) (tables []*table) {
	byName := map[string]nftTable{}
	for _, item := range ruleset.Nftables {
		// Any flag may mean dormant, for which nft 1.0 prints other words.
		if o := item.Table; o != nil && (o.Family == "ip" || o.Family == "inet") && o.Name != "firewalld" && o.Flags == nil {
			name := o.Family + " " + o.Name
			byName[name] = nftTable{&table{name: "nftables table " + name, chains: map[string][]rule{}}, map[string][]json.RawMessage{}}
			tables = append(tables, byName[name].table)
		}
		// nft lists a table's sets and chains before its rules.
		for _, o := range []*nftObject{item.Set, item.Map, item.Chain, item.Rule} {
			if o == nil {
				continue
			}
			switch t, found := byName[o.Family+" "+o.Table]; {
			case !found:
			case o == item.Chain:
				t.addChain(o, saved)
			case o == item.Rule:
				t.chains[o.Chain] = append(t.chains[o.Chain], t.parseRule(o.Expr)...)
			default:
				t.sets["@"+o.Name] = o.Elem
			}
		}
	}
	return tables
}

func (t nftTable) addChain(o *nftObject, saved bool) {
	t.chains[o.Name] = nil
	ofIPTables := o.Family == "ip" && o.Table == "filter" && o.Name == strings.ToUpper(o.Hook)
	if forward := o.Hook == "forward"; (forward || o.Hook == "input") && !(ofIPTables && saved) {
		t.hooks = append(t.hooks, hook{o.Name, forward, o.Policy == "drop" && !(ofIPTables && forward)})
	}
}

// parseRule returns several rules for a verdict map.
func (t nftTable) parseRule(statements []map[string]json.RawMessage) []rule {
	var r rule
	for _, statement := range statements {
		for kind, body := range statement {
			switch kind {
			case "counter", "log", "mangle", "flow":
			case "limit", "quota", "meter", "set", "ct count":
				r = r.with(condition{})
			case "match":
				r = r.with(t.parseMatch(body)...)
			case "vmap":
				return t.parseVerdictMap(r, body)
			default:
				r.verdict, r.target = nftVerdict(statement)
				return []rule{r}
			}
		}
	}
	return nil
}

// nftVerdict takes a statement that it does not know for accept.
func nftVerdict(statement map[string]json.RawMessage) (verdict, string) {
	verdicts := map[string]verdict{"continue": proceed, "drop": drop, "reject": drop, "return": leave, "jump": jump, "goto": goTo}
	for kind, body := range statement {
		var to struct{ Target string }
		if v, known := verdicts[kind]; known && json.Unmarshal(body, &to) == nil {
			return v, to.Target
		}
	}
	return accept, ""
}

func (t nftTable) parseMatch(body json.RawMessage) []condition {
	var match struct {
		Op    string
		Left  nftKey
		Right json.RawMessage
	}
	if json.Unmarshal(body, &match) != nil || !slices.Contains([]string{"==", "!=", "in"}, match.Op) {
		return append(match.Left.implied(), condition{})
	}
	var values []string
	for _, element := range t.elements(match.Right) {
		value, known := nftValue(element)
		if !known {
			return append(match.Left.implied(), condition{})
		}
		values = append(values, value)
	}
	return append(match.Left.implied(), condition{match.Left.field(), values, match.Op == "!="})
}

func (t nftTable) parseVerdictMap(start rule, body json.RawMessage) (rules []rule) {
	var vmap struct {
		Key  nftKey
		Data json.RawMessage
	}
	unknown := []rule{{conditions: start.conditions, verdict: accept}}
	if json.Unmarshal(body, &vmap) != nil {
		return unknown
	}
	for _, element := range t.elements(vmap.Data) {
		var pair []json.RawMessage
		var statement map[string]json.RawMessage
		if json.Unmarshal(element, &pair) != nil || len(pair) != 2 || json.Unmarshal(pair[1], &statement) != nil {
			return unknown
		}
		var key condition
		if value, known := nftValue(pair[0]); known {
			key = condition{field: vmap.Key.field(), values: []string{value}}
		}
		r := start.with(append(vmap.Key.implied(), key)...)
		r.verdict, r.target = nftVerdict(statement)
		rules = append(rules, r)
	}
	if len(rules) == 0 { // a program may fill the map
		return unknown
	}
	return rules
}

// elements returns those of a named or anonymous set, the flags of a list, or the value itself.
func (t nftTable) elements(value json.RawMessage) (list []json.RawMessage) {
	var name string
	var set struct{ Set []json.RawMessage }
	switch {
	case json.Unmarshal(value, &name) == nil && strings.HasPrefix(name, "@"):
		return t.sets[name]
	case json.Unmarshal(value, &set) == nil && set.Set != nil:
		return set.Set
	case json.Unmarshal(value, &list) == nil:
		return list
	}
	return []json.RawMessage{value}
}

// nftValue writes an element as a value of a condition.
func nftValue(element json.RawMessage) (text string, known bool) {
	var number int
	var compound struct {
		Range  []int
		Elem   *struct{ Val json.RawMessage }
		Prefix *struct {
			Addr string
			Len  int
		}
	}
	switch {
	case json.Unmarshal(element, &text) == nil:
		return text, true
	case json.Unmarshal(element, &number) == nil:
		return fmt.Sprint(number), true
	case json.Unmarshal(element, &compound) != nil:
	case len(compound.Range) == 2:
		return fmt.Sprintf("%d:%d", compound.Range[0], compound.Range[1]), true
	case compound.Prefix != nil:
		return fmt.Sprintf("%s/%d", compound.Prefix.Addr, compound.Prefix.Len), true
	case compound.Elem != nil:
		return nftValue(compound.Elem.Val)
	}
	return "", false
}

func (k nftKey) field() field {
	switch header, name := k.Payload.Protocol, k.Payload.Field; {
	case name == "dport":
		return portField
	case k.Meta.Key == "l4proto", header == "ip" && name == "protocol":
		return protocolField
	case header == "ip" && (name == "saddr" || name == "daddr"):
		return addressField
	case k.Meta.Key == "nfproto", k.Meta.Key == "protocol":
		return familyField
	case k.Meta.Key == "iif", k.Meta.Key == "iifname":
		return interfaceField
	case k.CT.Key == "state":
		return stateField
	}
	return unknownField
}

// implied is the condition that the packet has the header to which the key belongs.
func (k nftKey) implied() []condition {
	switch header := k.Payload.Protocol; header {
	case "ip6":
		return []condition{{field: familyField, values: []string{header}}}
	case "tcp", "udp", "udplite", "sctp", "dccp", "icmp", "icmpv6", "igmp", "esp", "ah":
		return []condition{{field: protocolField, values: []string{header}}}
	}
	return nil
}
