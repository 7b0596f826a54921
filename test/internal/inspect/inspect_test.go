//go:build e2e

package inspect

import (
	"slices"
	"strings"
	"testing"

	"opdev.io/guestcluster/test/rig/hosts"
)

func TestInspectionSeesEachKindOfLeftover(t *testing.T) {
	_, all := hosts.FreshWith(t, hosts.Variants{90: hosts.Firewalld})
	host, ctx := all[0], t.Context()
	in, err := New(ctx, host)
	if err != nil {
		t.Fatal(err)
	}
	if err := host.Cut(ctx); err != nil {
		t.Fatal(err)
	}
	if err := host.Up(ctx); err != nil {
		t.Fatal(err)
	}
	if found, err := in.Leftovers(ctx); err != nil || len(found) > 0 {
		t.Fatalf("a boot left %s: %v", strings.Join(found, "\n"), err)
	}

	changes := map[string]string{
		"new file /srv/left":                      "touch /srv/left",
		"new file /run/left":                      "touch /run/left",
		"new file /var/lib/left":                  "mkdir /var/lib/left",
		"changed file /etc/issue":                 "tr D d </etc/issue >/tmp/issue; cat /tmp/issue >/etc/issue",
		"changed file /etc/hosts":                 "chmod 666 /etc/hosts",
		"missing file /usr/bin/tac":               "rm /usr/bin/tac",
		"/kubepods":                               "cd /sys/fs/cgroup; [[ ! -d pids ]] || cd pids; mkdir kubepods",
		"new mount /mnt tmpfs":                    "mount -t tmpfs left /mnt",
		"new process tail":                        "systemd-run --quiet tail -f /dev/null",
		"missing process cron":                    "systemctl stop cron",
		"new link left0":                          "ip link add left0 type bridge",
		"new address eth0 inet 10.88.0.190/32":    "ip address add 10.88.0.190/32 dev eth0",
		"new route blackhole default table 7":     "ip route add blackhole default table 7",
		"new IPv4 rule 9:":                        "ip rule add priority 9 lookup 7",
		"new listener udp":                        "ip link add left1 up type vxlan id 1 dstport 8472",
		"new ipset left":                          "ipset create left hash:ip",
		"new sysctl net.ipv4.ip_default_ttl = 99": "sysctl net.ipv4.ip_default_ttl=99",
		"table ip filter / chain LEFT":            "iptables -N LEFT",
		"policy drop":                             "iptables -P FORWARD DROP",
		"filter_IN_public_allow / tcp dport 81":   "firewall-cmd --add-port=81/tcp",
	}
	for _, script := range changes {
		if _, err := host.Run(ctx, script); err != nil {
			t.Fatal(err)
		}
	}
	now, err := in.look(ctx)
	if err != nil {
		t.Fatal(err)
	}
	found := compare(in.expected, now)
	for want := range changes {
		if !slices.ContainsFunc(found, func(line string) bool { return strings.Contains(line, want) }) {
			t.Errorf("nothing says %q", want)
		}
	}
	if err := in.Accept("/srv/le"); err != nil {
		t.Fatal(err)
	}
	if after := compare(in.expected, now); len(after) != len(found)-1 || slices.Contains(after, "new file /srv/left") {
		t.Errorf("accepting one file leaves %d of %d differences", len(after), len(found))
	}
}
