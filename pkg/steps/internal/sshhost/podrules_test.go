package sshhost

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// Each rule follows its family, table and chain. The cluster's are as nft 1.0.6 and 1.1.3 print them.
func TestOnlyTheClustersRulesAreDeletedFromATableThatIptablesCannotRead(t *testing.T) {
	clusters := []string{
		`ip filter FORWARD ip saddr 10.244.0.0/24 ip daddr 10.96.0.0/12  counter reject`,
		`ip filter FORWARD ip saddr 10.244.0.0/24  counter accept`,
		`ip filter FORWARD ip daddr 10.244.0.0/24 xt match "comment" counter accept`,
		`ip nat POSTROUTING ip saddr 10.244.0.0/24 ip daddr != 10.244.0.0/16  fib daddr type != multicast counter masquerade`,
		`ip nat POSTROUTING oifname "guestcluster0" ip saddr != 10.244.0.0/16  counter masquerade`,
		`ip nat POSTROUTING ip saddr != 10.244.0.0/16 oifname "guestcluster0"  counter masquerade`,
		`ip mangle PREROUTING ip saddr 10.244.0.0/24  ct direction reply ct original daddr 10.244.0.0/24 counter meta mark set mark or 0x1000`,
		`ip6 filter OUTPUT counter jump KUBE-FIREWALL`,
	}
	owners := []string{
		`ip filter FORWARD ip saddr 10.244.0.0/24 counter accept`,
		`ip filter FORWARD ip saddr 10.244.0.0/16  counter accept`,
		`ip filter FORWARD ip saddr 192.0.2.0/24  counter accept`,
		`ip filter FORWARD ip saddr 10.244.0.0/24  counter drop`,
		`ip filter FORWARD ip saddr 10.244.0.0/24 tcp dport 5432  counter accept`,
		`ip filter FORWARD ip saddr 10.244.0.0/24 log prefix "a  b"`,
		`ip filter INPUT ip saddr 10.244.0.0/24  counter accept`,
		`ip nat POSTROUTING oifname "guestcluster0" counter accept`,
		`ip owner FORWARD ip saddr 10.244.0.0/24  counter accept`,
	}
	for _, text := range slices.Concat(clusters, owners) {
		parts := strings.SplitN(text, " ", 4)
		table := fmt.Sprintf("table %s %s {\n\tchain %s {\n\t\t%s # handle 5\n\t}\n}", parts[0], parts[1], parts[2], parts[3])
		now := hostWith(leftover{section: "nft", line: table})
		commands := unplug(parseSnapshot(hostWith()), now, parseTraces(clusterTraces))
		deleted := strings.Contains(strings.Join(commands, "\n"), strings.Join(parts[:3], " ")+" handle 5")
		if deleted != slices.Contains(clusters, text) {
			t.Errorf("%s: got the commands %q", text, commands)
		}
	}
}
