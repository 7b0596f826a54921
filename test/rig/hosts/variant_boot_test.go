//go:build e2e

package hosts

import (
	"errors"
	"fmt"
	"strings"
	"testing"
)

func expect(t *testing.T, h Host, script, want string) {
	t.Helper()
	if got := run(t, h, script); got != want {
		t.Errorf("%s on %s printed %q, want %q", script, h.Name(), got, want)
	}
}

// reaches reports whether a host can open a connection.
func reaches(t *testing.T, from Host, address string, port int) bool {
	t.Helper()
	_, err := from.Run(t.Context(), fmt.Sprintf("timeout 2 bash -c 'exec 3<>/dev/tcp/%s/%d'", address, port))
	return err == nil
}

func TestVariantsWithPackages(t *testing.T) {
	_, all := FreshWith(t, Variants{90: Ordinary, 95: Firewalld | Uutils})
	ordinary, h := all[0], all[1]
	expect(t, ordinary, "command -v firewall-cmd python3; ls /usr/local/sbin", "")
	run(t, h, "firewall-cmd --permanent --add-port=2222/tcp; echo 'Port 22\nPort 2222\nPort 2223' >/etc/ssh/sshd_config.d/ports.conf")
	must(t, errors.Join(h.Cut(t.Context()), h.Lab.Host(h.Number).Up(t.Context())))

	expect(t, h, "systemctl is-system-running; firewall-cmd --state; firewall-cmd --version | cut -d. -f1", "running\nrunning\n2")
	for port, want := range map[int]bool{22: true, 2222: true, 2223: false} {
		if got := reaches(t, ordinary, h.IPv4(), port); got != want {
			t.Errorf("port %d is open: %t", port, got)
		}
	}
	expect(t, h, "dpkg --audit; dpkg-query --show --showformat '${Status}' firewalld", "install ok installed")
	for _, program := range []string{"base64", "sort", "stat", "sync", "rm"} {
		expect(t, h, "readlink -f $(type -P "+program+")", "/usr/local/lib/uutils/coreutils")
	}
}

func TestVariantsOfTheNetwork(t *testing.T) {
	_, all := FreshWith(t, Variants{90: TwoCards, 95: TwoCards | SecondSubnet, 96: SourceCheck, 97: Ordinary})
	twoCards, far, checked, ordinary := all[0], all[1], all[2], all[3]
	for _, h := range all {
		for _, address := range []string{h.IPv4(), h.IPv6(), h.DNSName()} {
			logIn(t, h, address)
		}
		expect(t, h, "getent ahostsv4 "+h.DNSName()+" | awk 'NR == 1 { print $1 }'", h.IPv4())
		if !reaches(t, h, DownloadServer, 443) {
			t.Errorf("%s does not reach the mirror", h.Name())
		}
		for _, peer := range all {
			if !reaches(t, h, peer.IPv4(), 22) {
				t.Errorf("%s does not reach %s", h.Name(), peer.Name())
			}
		}
	}
	if route := run(t, twoCards, "ip route get 192.0.2.1"); !strings.Contains(route, "dev nat0 src "+twoCards.SecondCardIPv4()) {
		t.Errorf("the default route is %s", route)
	}
	if reaches(t, twoCards, far.SecondCardIPv4(), 22) {
		t.Error("the second cards reach each other")
	}
	expect(t, far, "ip route add 10.245.0.0/16 via "+ordinary.IPv4()+" 2>&1 || true", "Error: Nexthop has invalid gateway.")

	pod := func(h Host) string { return fmt.Sprintf("10.245.%d.1", h.Number) }
	for _, h := range []Host{twoCards, checked, ordinary} {
		run(t, h, "ip address add "+pod(h)+"/32 dev lo")
	}
	for _, c := range []struct {
		from, to Host
		want     bool
	}{{ordinary, twoCards, true}, {ordinary, checked, false}, {checked, ordinary, false}} {
		run(t, c.from, "ip route add "+pod(c.to)+" via "+c.to.IPv4())
		if got := reaches(t, c.from, pod(c.to), 22); got != c.want {
			t.Errorf("%s reaches a pod address on %s: %t", c.from.Name(), c.to.Name(), got)
		}
	}
}
