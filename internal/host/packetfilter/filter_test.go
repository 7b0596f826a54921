package packetfilter

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
)

// blocked lists what the rules certainly drop on eth0.
func blocked(r Rules) string {
	var found []string
	for _, port := range []int{2379, 2380, 6443, 10250} {
		if r.Blocker(Packet{Protocol: "tcp", Port: port, Interface: "eth0"}) != "" {
			found = append(found, fmt.Sprint(port))
		}
	}
	if r.Blocker(Packet{Forwarded: true, Protocol: "tcp"}) != "" {
		found = append(found, "forward")
	}
	return strings.Join(found, " ")
}

func saved(policy string, lines ...string) string {
	return "*nat\n:INPUT ACCEPT [0:0]\nCOMMIT\n*filter\n:INPUT " + policy + " [0:0]\n:FORWARD " + policy + " [0:0]\n:own - [0:0]\n" + strings.Join(lines, "\n") + "\nCOMMIT\n"
}

// The files are the output of nft 1.0.6.
func TestNFTables(t *testing.T) {
	for name, want := range map[string]string{
		"only-ssh":        "2379 2380 6443 10250 forward",
		"sets":            "2379 2380",
		"verdict-maps":    "6443 10250",
		"reject":          "2379 2380 10250",
		"other-interface": "2379 2380 10250",
		"two-tables":      "10250",
		"not-for-ipv4":    "",
		"by-source":       "", // 2380 is dropped, but a concatenation is not understood
	} {
		text, err := os.ReadFile("testdata/" + name + ".json")
		if err != nil {
			t.Fatal(err)
		}
		if got := blocked(Parse(string(text))); got != want {
			t.Errorf("%s blocks %q, want %q", name, got, want)
		}
		firewalld := strings.ReplaceAll(string(text), `"filter"`, `"firewalld"`)
		if name == "only-ssh" && blocked(Parse(firewalld))+blocked(Parse(string(text[:len(text)-5]))) != "" {
			t.Error("the table of firewalld or incomplete output was judged")
		}
	}
}

func TestIPTables(t *testing.T) {
	const all = "2379 2380 6443 10250"
	for name, c := range map[string]struct{ text, want string }{
		"no rules": {saved("ACCEPT"), ""},
		"only SSH": {saved("DROP", "-A INPUT -i lo -j ACCEPT", "-A INPUT -s 127.0.0.0/8 -j ACCEPT", "-A INPUT -m state --state RELATED,ESTABLISHED -j ACCEPT",
			"-A INPUT -p icmp -m icmp --icmp-type 8 -j ACCEPT", "-A INPUT -d 224.0.0.251/32 -j ACCEPT", "-A INPUT -p tcp -m tcp --dport 22 -j ACCEPT", "-A INPUT -j LOG"), all},
		"final reject":     {saved("ACCEPT", "-A INPUT -p tcp -m multiport --dports 22,2379:2380 -j ACCEPT", "-A INPUT -j REJECT --reject-with icmp-host-prohibited", "-A FORWARD -j REJECT"), "6443 10250 forward"},
		"by source":        {saved("DROP", "-A INPUT -s 192.0.2.0/24 -p tcp -m tcp --dport 10250 -j ACCEPT"), "2379 2380 6443"},
		"drop by source":   {saved("ACCEPT", "-A INPUT ! -s 192.0.2.0/24 -j DROP", "-A FORWARD -i docker0 -j DROP"), ""},
		"negation":         {saved("ACCEPT", "-A INPUT ! -i lo -p tcp -m tcp ! --dport 2379:6443 -j DROP"), "10250"},
		"interfaces":       {saved("DROP", "-A INPUT -i wg+ -j ACCEPT", "-A INPUT -i eth+ -p tcp -m tcp --dport 6443 -j ACCEPT"), "2379 2380 10250"},
		"comment":          {saved("ACCEPT", `-A INPUT -m comment --comment "no \" -j ACCEPT" -j DROP`), all},
		"unknown match":    {saved("ACCEPT", "-A INPUT -m set --match-set banned src -j DROP"), ""},
		"unknown target":   {saved("DROP", "-A INPUT -p tcp -m tcp --dport 6443 -j NFQUEUE --queue-num 1"), "2379 2380 10250"},
		"chain may return": {saved("ACCEPT", "-A INPUT -j own", "-A own -m addrtype --dst-type LOCAL -j RETURN", "-A own -j DROP"), ""},
		"goto":             {saved("DROP", "-A INPUT -p tcp -m tcp --dport 6443 -g own", "-A INPUT -j ACCEPT"), "6443"},
		"firewalld":        {saved("DROP", ":INPUT_ZONES - [0:0]"), ""},
		"incomplete":       {strings.TrimSuffix(saved("DROP"), "COMMIT\n"), ""},
	} {
		if got := blocked(Parse("", c.text)); got != c.want {
			t.Errorf("%s blocks %q, want %q", name, got, c.want)
		}
	}
	if got := Parse("", "", saved("DROP", ":ufw-before-input - [0:0]")).Blocker(Packet{Protocol: "udp", Port: 53}); got != "ufw" {
		t.Errorf("the firewall is %q", got)
	}
}

func TestChainsOfIPTablesAreReadOnce(t *testing.T) {
	const nft = `{"nftables": [{"table": {"family": "ip", "name": "filter"}},
		{"chain": {"family": "ip", "table": "filter", "name": "INPUT", "hook": "input", "policy": "drop"}},
		{"chain": {"family": "ip", "table": "filter", "name": "FORWARD", "hook": "forward", "policy": "drop"}}]}`
	if with, without := blocked(Parse(nft, saved("DROP", "-A INPUT -j ACCEPT"))), blocked(Parse(nft)); with != "" || without != "2379 2380 6443 10250" {
		t.Errorf("%q with iptables-save, %q without", with, without)
	}
}

// The rules of iptables are what iptables-nft-save 1.8.9 prints for each file's ruleset.
func TestMatchesThatIPTablesLeavesOutStillCount(t *testing.T) {
	for name, c := range map[string]struct{ iptables, want string }{
		"sets-in-ip-filter": {saved("ACCEPT", "-A INPUT -j DROP", "-A INPUT -p tcp -j DROP"), "2379"},
		"map-in-ip-filter":  {saved("DROP", "-A INPUT -p tcp"), "2379 2380 10250"},
		"headers-in-ip-filter": {
			saved("ACCEPT", "-A INPUT -p tcp -j DROP", "-A INPUT -p tcp -j DROP", "-A INPUT -p tcp -m tcp --dport 2379 -j DROP"),
			"2379",
		},
		// These sets are in a table that iptables does not read.
		"sets": {saved("ACCEPT", "-A INPUT -p tcp -m tcp --dport 6443 -j DROP"), "2379 2380 6443"},
	} {
		text, err := os.ReadFile("testdata/" + name + ".json")
		if err != nil {
			t.Fatal(err)
		}
		got := blocked(Parse(string(text), c.iptables))
		if got != c.want {
			t.Errorf("%s blocks %q, want %q", name, got, c.want)
		}
		got = blocked(Parse(string(text), c.iptables, saved("ACCEPT")))
		if got != c.want {
			t.Errorf("beside an empty legacy table, %s blocks %q, want %q", name, got, c.want)
		}
	}
}

func TestOnlyTheLegacyBackendIsJudgedIfNFTWasCutOff(t *testing.T) {
	const nft = `{"nftables": [{"table": {"family": "ip", "name": "filter"}}, {"set": {"elem": ["192.0.2.1", "192.`
	legacy := saved("ACCEPT", "-A INPUT -p tcp -m tcp --dport 6443 -j DROP")
	got := blocked(Parse(nft, saved("ACCEPT", "-A INPUT -j DROP"), legacy))
	if got != "6443" {
		t.Errorf("%q is blocked, want 6443", got)
	}
}

// Each unknown match is decided in every possible way. The packet is blocked exactly if all of them drop it.
func TestBlockedMeansDroppedWhateverIsUnknown(t *testing.T) {
	matches := map[string]truth{"": yes, "-p udp": no, "-s 192.0.2.1/32": maybe}
	for seed := range uint64(2000) {
		random := rand.New(rand.NewPCG(seed, 0))
		pick := func(from ...string) string { return from[random.IntN(len(from))] }
		type line struct{ chain, match, action string }
		var lines []line
		var texts []string
		for range random.IntN(7) {
			l := line{pick("INPUT", "own"), pick("", "-p udp", "-s 192.0.2.1/32"), pick("-j ACCEPT", "-j DROP", "-j DROP", "-j RETURN", "-j LOG")}
			if l.chain == "INPUT" {
				l.action = pick(l.action, l.action, "-j own", "-g own")
			}
			lines, texts = append(lines, l), append(texts, "-A "+l.chain+" "+l.match+" "+l.action)
		}
		// ends returns every way in which a chain can end, from one of its rules on.
		var ends func(chain string, from int) []string
		ends = func(chain string, from int) (all []string) {
			at := slices.IndexFunc(lines[from:], func(l line) bool { return l.chain == chain && matches[l.match] != no })
			if at < 0 {
				return []string{"-j RETURN"}
			}
			l, next := lines[from+at], from+at+1
			switch all = []string{l.action}; l.action {
			case "-j LOG":
				all = ends(chain, next)
			case "-g own":
				all = ends("own", 0)
			case "-j own":
				if all = ends("own", 0); slices.Contains(all, "-j RETURN") {
					all = append(slices.DeleteFunc(all, func(end string) bool { return end == "-j RETURN" }), ends(chain, next)...)
				}
			}
			if matches[l.match] == maybe {
				all = append(all, ends(chain, next)...)
			}
			return all
		}
		policy, all := pick("ACCEPT", "DROP"), ends("INPUT", 0)
		passes := slices.Contains(all, "-j ACCEPT") || (policy == "ACCEPT" && slices.Contains(all, "-j RETURN"))
		if blocker := Parse("", saved(policy, texts...)).Blocker(Packet{Protocol: "tcp", Port: 6443}); (blocker == "") != passes {
			t.Fatalf("seed %d: may pass: %t, blocker %q; policy %s\n%s", seed, passes, blocker, policy, strings.Join(texts, "\n"))
		}
	}
}

func FuzzRules(f *testing.F) {
	f.Add(saved("DROP", "-A INPUT -j own", "-A own -g own", "-A own ! -j"))
	for _, name := range []string{"sets", "verdict-maps"} {
		text, err := os.ReadFile("testdata/" + name + ".json")
		if err != nil {
			f.Fatal(err)
		}
		f.Add(string(text))
	}
	f.Fuzz(func(t *testing.T, text string) {
		if lower := strings.ToLower(text); blocked(Parse(text, text)) != "" && !strings.Contains(lower, "drop") && !strings.Contains(lower, "reject") && !strings.Contains(text, `\u`) {
			t.Error("rules that drop nothing block a packet")
		}
	})
}
