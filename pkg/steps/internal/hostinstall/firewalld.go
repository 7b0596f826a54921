package hostinstall

import (
	"context"
	"net/netip"
	"slices"
	"strings"

	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
	"opdev.io/guestcluster/pkg/steps/internal/sshhost"
	"opdev.io/guestcluster/pkg/steps/step"
)

// networksScript lists the host's addresses, its routes and firewalld's trusted zone. The first word of a line is its kind.
// If the default zone is the trusted one, the interfaces without a zone count as trusted too. The script prints nothing if
// the host is already claimed: an earlier attempt has passed the check, and the pod network now has addresses in the CIDR.
const networksScript = `! exists "$claim_file" && systemctl --quiet is-active firewalld.service 2>/dev/null || exit 0
ip -o address show scope global | sed -E 's/^\S+ (\S+) +inet6? (\S+).*/network \2 dev \1/'
for family in -4 -6; do ip -o "$family" route show type unicast 2>/dev/null | sed 's/^/route /' || true; done
firewall-cmd --zone=trusted --list-all
[[ $(firewall-cmd --get-default-zone) == trusted ]] || exit 0
zoned=$(firewall-cmd --get-active-zones | sed -n 's/^ *interfaces://p' | xargs)
for link in /sys/class/net/*; do [[ " $zoned " == *" ${link##*/} "* ]] || echo "interfaces: ${link##*/}"; done`

// CheckFirewall refuses a pod CIDR that overlaps one of the host's networks. The installation makes firewalld trust the
// pod CIDRs, which would open every port to that network. CheckFirewall changes nothing on the host.
func CheckFirewall(ctx context.Context, host *sshhost.Host, podCIDRs ...string) error {
	out, err := host.Run(ctx, sshconn.Command{Name: "list the host's networks", Script: networksScript})
	if err != nil {
		return err
	}
	for _, text := range podCIDRs {
		pods := parseNetwork(text)
		if network := openedNetwork(out, pods); network.IsValid() {
			return step.UserError("the pod CIDR %[1]s overlaps the host's network %[2]s, to which firewalld would then open every port; "+
				"use another pod CIDR, or trust that range on the host after its reset: "+
				"firewall-cmd --permanent --zone=trusted --add-source=%[1]s && firewall-cmd --reload", pods, network)
		}
	}
	return nil
}

// openedNetwork returns a network of the host that overlaps the pod CIDR and that firewalld does not trust yet, or the
// zero Prefix. out is the output of networksScript.
func openedNetwork(out string, pods netip.Prefix) netip.Prefix {
	lines := map[string][][]string{}
	for line := range strings.Lines(out) {
		if words := strings.Fields(line); len(words) > 1 {
			lines[words[0]] = append(lines[words[0]], words[1:])
		}
	}
	interfaces, sources := slices.Concat(lines["interfaces:"]...), slices.Concat(lines["sources:"]...)
	// Only routes within the pod CIDR count. A wider one, such as a default route, does not show that the CIDR is in use.
	routes := slices.DeleteFunc(lines["route"], func(words []string) bool { return !contains(pods, parseNetwork(words[0])) })
	for _, words := range slices.Concat(lines["network"], routes) {
		network, device := parseNetwork(words[0]), slices.Index(words, "dev")+1
		onTrustedInterface := device > 0 && device < len(words) && slices.Contains(interfaces, words[device])
		trusted := slices.ContainsFunc(sources, func(source string) bool {
			return contains(parseNetwork(source), pods) || contains(parseNetwork(source), network)
		})
		if network.Overlaps(pods) && !onTrustedInterface && !trusted {
			return network
		}
	}
	return netip.Prefix{}
}

// parseNetwork reads a CIDR or a single address. For any other text, the result overlaps nothing.
func parseNetwork(text string) netip.Prefix {
	if address, err := netip.ParseAddr(text); err == nil {
		return netip.PrefixFrom(address, address.BitLen())
	}
	network, _ := netip.ParsePrefix(text)
	return network.Masked()
}

func contains(outer, inner netip.Prefix) bool {
	return outer.Overlaps(inner) && outer.Bits() <= inner.Bits()
}
