package hostfit

import "testing"

func TestAThresholdWithAHugeExponentIsIgnored(t *testing.T) {
	for value, want := range map[string]float64{"1Ki": 1024, "10%": 5, "1e-9999": 0} {
		if got := amount(value, 50); got != want {
			t.Errorf("%s: got %g, want %g", value, got, want)
		}
	}
}
