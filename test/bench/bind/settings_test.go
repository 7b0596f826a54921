//go:build integration && linux

package bind

import (
	"os"
	"strconv"
	"strings"
	"testing"

	"opdev.io/guestcluster/test/internal/rounds"
)

// sizes are the numbers of leases in a burst.
func sizes(b *testing.B, otherwise int) []int {
	b.Helper()
	var list []int
	for _, text := range strings.Fields(os.Getenv("SIZES")) {
		n, err := strconv.Atoi(text)
		if err != nil || n < pools || n%pools != 0 {
			b.Fatalf("SIZES has %q, want multiples of %d", text, pools)
		}
		list = append(list, n)
	}
	if len(list) == 0 {
		return []int{otherwise}
	}
	return list
}

func roundCount(b *testing.B) int {
	b.Helper()
	n, err := rounds.FromEnvironment()
	if err != nil {
		b.Fatal(err)
	}
	return n
}

// against names the sides to compare with: commits and peers.
func against(otherwise ...string) []string {
	switch names := strings.Fields(os.Getenv("AGAINST")); {
	case len(names) == 0:
		return otherwise
	case len(names) == 1 && names[0] == "none":
		return nil
	default:
		return names
	}
}
