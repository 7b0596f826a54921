package rounds

import (
	"fmt"
	"strings"
	"testing"
)

func TestSidesTakeTurnsToRunFirst(t *testing.T) {
	var order []string
	for round, side := range Alternate(3, "a", "b") {
		order = append(order, fmt.Sprint(side, round))
	}
	if got, want := strings.Join(order, " "), "a1 b1 b2 a2 a3 b3"; got != want {
		t.Errorf("the order is %q, want %q", got, want)
	}
}

func TestSummary(t *testing.T) {
	for _, c := range []struct {
		sample     Sample
		unit, want string
	}{
		{Sample{2}, "s", "2.0 s (2.0 to 2.0)"},
		{Sample{9, 1, 2}, "ms", "2.0 ms (1.0 to 9.0)"},
		{Sample{9, 1, 3, 2}, "", "2.5 (1.0 to 9.0)"},
	} {
		if got := c.sample.Summary(1, c.unit); got != c.want {
			t.Errorf("%v: got %q, want %q", c.sample, got, c.want)
		}
	}
}
