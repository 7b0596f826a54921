//go:build e2e

package hosttests_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/step"
)

var unreadableTable = regexp.MustCompile(`warning: .* iptables cannot read its table (\w+).*kube-proxy`)

func TestResetCleansTablesThatIptablesCannotRead(t *testing.T) {
	w := newWorld(t, 43, 44)
	for name, rule := range map[string]string{
		"iptables-save leaves the tables out": "ct state established accept",
		"iptables-save fails":                 "ip dscp cs1 accept",
	} {
		w.run(name, func(*testing.T) { newCluster(w).resetBeside(rule) })
	}
}

// resetBeside installs and resets a host whose owner has written a rule with nft into three tables of iptables.
func (c *cluster) resetBeside(rule string) {
	c.sh(0, fmt.Sprintf(`nft flush ruleset
nft 'table ip filter { chain FORWARD { type filter hook forward priority 0; %[1]s; }; }
table ip nat { chain POSTROUTING { type nat hook postrouting priority 100; %[1]s; }; }
table ip6 filter { chain INPUT { type filter hook input priority 0; ct state established accept; }; }'
iptables -N CNI-FORWARD; iptables -A FORWARD -j CNI-FORWARD`, rule))
	const rules = "nft -s list chain ip filter FORWARD; nft -s list chain ip nat POSTROUTING; nft -s list table ip6 filter"
	before := c.sh(0, rules)
	// A misspelled patch ends the step after the installation, which starts the pod network.
	c.job.Template.CNI = v1alpha1.HostCNIVXLAN
	c.job.Template.KubeadmPatches += "---\nkind: KubeletConfiguration\nmaxPod: 10"
	c.wantFailure(step.ExitUser, "maxPod")
	var warned []string
	for _, match := range unreadableTable.FindAllStringSubmatch(c.log.String(), -1) {
		warned = append(warned, match[1])
	}
	c.equal("the tables in warnings", strings.Join(warned, " "), "filter nat")
	c.sh(0, `for tool in iptables 'iptables -t nat' 'iptables -t mangle' ip6tables; do
  $tool -N KUBE-A; $tool -N KUBE-B; $tool -A KUBE-B -j KUBE-A; $tool -I INPUT -m comment --comment kubernetes -j KUBE-B
done`)

	const resemblesOurs = "ip saddr 10.245.0.0/24 counter accept"
	c.sh(0, "nft add rule ip filter FORWARD "+resemblesOurs)
	report := c.reset(c.job.Nodes[0].Target, v1alpha1.HostResetNormal)
	c.equal("differences", strings.Join(report.Differences, "\n"), "new firewall entry nft ip filter FORWARD "+resemblesOurs)
	c.sh(0, "nft delete rule ip filter FORWARD $(nft -as list chain ip filter FORWARD | sed -n 's|.*"+resemblesOurs+" #||p')")
	c.release()
	diff := cmp.Diff(before, c.sh(0, rules))
	if diff != "" {
		c.t.Error(diff)
	}
}
