package sshhost

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestDifferences(t *testing.T) {
	for _, c := range []struct{ section, before, after, want string }{
		{"files", "1  /etc/a\n2  /etc/b", "3  /etc/a\n2  /etc/c", "changed file /etc/a, new file /etc/c, missing file /etc/b"},
		{"files", "1  /etc/link\ntarget  /etc/link", "2  /etc/link\ntarget  /etc/link", "changed file /etc/link"},
		{"files", "1  /etc/systemd/system/snap.a", "2  /etc/systemd/system/snap.a\n3  /etc/systemd/system/snap.b", "new file /etc/systemd/system/snap.b"},
		{"iptables", "", "*filter\n:IN_trusted - [0:0]\n-A IN_trusted -j ACCEPT\n-A INPUT_ZONES -g IN_trusted", "new firewall entry iptables filter INPUT_ZONES -g IN_trusted"},
		{"groups", "sudo:27:", "sudo:27:ops", "changed group sudo"},
		{"services", "", "Id=a\nType=dbus\n\nId=b\nTransient=yes\n\nId=c\nTriggeredBy=c.timer\n\nId=d\nUnitFileState=disabled", "new running service d"},
		{"listeners", "udp UNCONN 0 0 *:40000", "udp UNCONN 0 0 *:68\ntcp LISTEN 0 9 [::]:32767", "new listener tcp [::]:32767"},
		{"mounts", "/net autofs", "/net autofs\n/net/a nfs\n/run/user/0 tmpfs\n/network\\x20b nfs", "new mount /network b"},
		{"links", "2: eth0@if7: <UP>", "3: eth0@if9: <>\n4: tunl0@NONE: <>", ""},
		{"routes", "10.0.0.0/8 dev a", "10.0.0.0/8 dev a linkdown\ndefault dev a proto dhcp", ""},
		{"iptables", "", "*nat\n:INPUT ACCEPT [1:2]\n:f2b-sshd - [0:0]\n-A INPUT -j f2b-sshd", ""},
		{"iptables", "*filter\n:INPUT DROP [0:0]", "*filter\n:INPUT ACCEPT [0:0]", "missing firewall entry iptables filter INPUT policy DROP"},
		{"nft", "table ip a { # handle 1", "table ip a { # handle 2\n\tset s {\n\t\telements = { 1 }\n\t}\n}", ""},
		{"paths", "/run/containerd", "/etc/kubernetes", "new path /etc/kubernetes"},
		{"paths", "/var/lib/etcd/lost+found", "/opt/cni", "new path /opt/cni"},
	} {
		take := func(text string) snapshot {
			return parseSnapshot(sections{c.section: {text}, "ephemeral-ports": {"32768\t60999"}})
		}
		if got := strings.Join(take(c.before).differences(take(c.after)), ", "); got != c.want {
			t.Errorf("%s: %q, want %q", c.section, got, c.want)
		}
	}
}

func busyNetwork() sections {
	return sections{
		"links":  {"1: cni0: <>\n2: calibration: <>"},
		"routes": {"10.244.1.0/24 dev eth0 proto 201\n10.9.0.0/16 dev eth0"},
		"nft":    {"table ip kube-proxy { # handle 3\n\tchain c { # handle 1\n\t}\n}\ntable ip owner {\n}"},
		"iptables-legacy": {`*nat
:CNI-PODMAN - [0:0]
:KUBE-A - [0:0]
-A KUBE-A -j DROP
-A CNI-PODMAN -j ACCEPT
-A OUTPUT -m comment --comment "not -j KUBE-A at all" -j DROP
-A OUTPUT -j KUBE-A`},
	}
}

func TestUnplugDeletesOnlyWhatIsNewAndTheClusters(t *testing.T) {
	before := parseSnapshot(sections{"iptables-legacy": {"*nat\n:CNI-PODMAN - [0:0]\n-A CNI-PODMAN -j ACCEPT"}})
	want := []string{
		"ip", "route delete 10.244.1.0/24 dev eth0 proto 201\nlink delete dev cni0\n",
		"iptables-legacy", "*nat\n-F KUBE-A\n-D OUTPUT -j KUBE-A\n-X KUBE-A\nCOMMIT\n",
		"nft", "delete table ip kube-proxy\n",
	}
	if diff := cmp.Diff(want, unplugArgs(before, busyNetwork())); diff != "" {
		t.Error(diff)
	}
}

func TestUnplugDeletesCalicoRoutesUnlessTheOwnerRunsBIRD(t *testing.T) {
	const felix, bird = "blackhole 10.244.0.0/26 proto 80", "10.244.1.0/26 via 192.0.2.2 dev tunl0 proto bird onlink"
	for owner, want := range map[string]string{
		"default via 192.0.2.1 dev eth0":            "route delete " + felix + "\nroute delete " + bird + "\naddress flush dev tunl0\n",
		"default via 192.0.2.1 dev eth0 proto bird": "route delete " + felix + "\n",
	} {
		before := parseSnapshot(sections{"routes": {owner}})
		if got := ipCommands(before, sections{"routes": {owner + "\n" + felix + "\n" + bird}}); got != want {
			t.Errorf("beside %q: %q, want %q", owner, got, want)
		}
	}
}

func FuzzUnchangedHostPassesAndLosesNothing(f *testing.F) {
	for name, records := range busyNetwork() {
		f.Add("=" + name + "\x00" + records[0])
	}
	f.Add("=paths\x00/opt/cni/\xff\n\\\"\x00/etc/cni/\\")
	f.Add("=iptables\x00*filter\n-A KUBE-A -j f2b-sshd")
	f.Fuzz(func(t *testing.T, out string) {
		s, claim := parseSections("=roots\x00/opt/cni\x00"+out), v1alpha1.HostClaim{ConsumerUID: "a"}
		encoded, err := json.Marshal(newBaseline(claim, s))
		if err != nil || parseBaseline(string(encoded), v1alpha1.HostClaim{}) != nil {
			t.Fatalf("the baseline is not tied to its claim: %v", err)
		}
		stored := parseBaseline(string(encoded), claim)
		if found := append(stored.State.differences(parseSnapshot(s)), unplugArgs(stored.State, s)...); len(found) > 0 {
			t.Errorf("%q", found)
		}
		for _, path := range s["paths"] {
			if !slices.Contains(stored.purgeArgs(), path) {
				t.Errorf("%q is not kept", path)
			}
		}
	})
}
