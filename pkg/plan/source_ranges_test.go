package plan

import (
	"net"
	"strings"
	"testing"
)

var sourceRangeRows = map[string]string{
	"192.0.2.7": "192.0.2.7/32", " 10.1.2.3/16\r\n": "10.1.0.0/16", "2001:DB8::1": "2001:db8::1/128", "0.0.0.0/0": "0.0.0.0/0",
	"": "", "10.0.0.0/33": "", "010.0.0.1": "", "10.0.0.0/255.0.0.0": "", "10.0.0.1,10.0.0.2": "", "10.0.0.1 10.0.0.2": "",
	"ci.example.com": "", "fe80::1%eth0": "", "::ffff:10.0.0.0/8": "",
}

func TestSourceRanges(t *testing.T) {
	for entry, want := range sourceRangeRows {
		if got, err := SourceRanges([]string{entry}); strings.Join(got, " ") != want || (err != nil) != (want == "") {
			t.Errorf("%q: got %q, %v, want %q", entry, got, err, want)
		}
	}
}

// openshift/router, pkg/router/template/template_helper.go, parseIPList uses net.ParseCIDR.
func FuzzSourceRanges(f *testing.F) {
	for entry := range sourceRangeRows {
		f.Add(entry)
	}
	f.Fuzz(func(t *testing.T, entry string) {
		ranges, refused := SourceRanges([]string{entry})
		if _, _, err := net.ParseCIDR(strings.Join(ranges, " ")); refused == nil && err != nil {
			t.Errorf("%q is accepted, but the router would ignore it: %v", entry, err)
		}
	})
}
