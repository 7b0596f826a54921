package fixupguest

import (
	"strings"
	"testing"

	"opdev.io/guestcluster/pkg/steps/guest/fakeguest"
)

func TestNameServersInTheGuestsNetworksGetAWarning(t *testing.T) {
	for name, tt := range map[string]struct {
		servers string
		// named is empty if there must be no warning.
		named string
	}{
		"a node-local cache":       {"169.254.25.10", "169.254.25.10"},
		"each of the other ranges": {"10.217.3.9 10.217.4.10 192.168.126.1", "10.217.3.9, 10.217.4.10, 192.168.126.1"},
		"a repeated attempt":       {fakeguest.Address + " 169.254.20.10", "169.254.20.10"},
		"one server that stays":    {"169.254.25.10 169.254.255.100", ""},
		"KubeVirt's gateway":       {"10.0.2.1", ""},
		"no server":                {"", ""},
	} {
		t.Run(name, func(t *testing.T) {
			b, file := newBench(t), ""
			for server := range strings.FieldsSeq(tt.servers) {
				file += "nameserver " + server + "\n"
			}
			b.guest.SetFile(resolvConf, file)
			b.run(0)
			_, rest, warned := strings.Cut(b.out.String(), "warning: the guest can lose its name servers (")
			named, _, _ := strings.Cut(rest, ")")
			if named != tt.named || warned != (tt.named != "") {
				t.Errorf("the warning names %q, want %q:\n%s", named, tt.named, b.out.String())
			}
		})
	}
}
