package fixupguest

import (
	"slices"
	"testing"
)

func TestGuestServesTheNameOfANodePort(t *testing.T) {
	const service, route = "gc.ci.svc", "api-gc.apps.example.org"
	for _, row := range []struct{ certified, want []string }{
		{[]string{route, service, "localhost"}, []string{route}},
		{[]string{service, "localhost", "nodes.example.org"}, []string{service, "nodes.example.org"}},
		{[]string{service, "localhost", "api.crc.testing"}, []string{service}},
	} {
		if got := externalNames(row.certified[0], row.certified); !slices.Equal(got, row.want) {
			t.Errorf("%q: got %q, want %q", row.certified, got, row.want)
		}
	}
}
