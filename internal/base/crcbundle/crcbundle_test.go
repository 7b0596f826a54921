package crcbundle

import (
	"math/rand/v2"
	"testing"
	"time"
)

var built = time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)

func TestVersionsThatCannotRenew(t *testing.T) {
	for version, want := range map[string]bool{
		"4.19.0": true, "4.19.0-rc.1": true, "4.19.3": true, "4.19.13": true,
		"4.19.14": false, "4.19.30": false, "4.18.2": false, "4.190.1": false, "4.22.7": false,
	} {
		if warning, expired := Check(version, time.Time{}, built); expired != want || (warning != "") != want {
			t.Errorf("%s: expired %t, %q", version, expired, warning)
		}
	}
}

func TestAgeWarnsAndThenExpires(t *testing.T) {
	old, end := time.Date(2027, 2, 2, 3, 4, 5, 0, time.UTC), time.Date(2028, 1, 2, 3, 4, 5, 0, time.UTC)
	times := []time.Time{old.Add(-1), old, end.Add(-1), end}
	random := rand.New(rand.NewPCG(1, 2))
	for range 500 {
		times = append(times, built.AddDate(0, 0, random.IntN(1200)-100))
	}
	for _, now := range times {
		if warning, expired := Check("4.22.7", built, now); (warning == "") != now.Before(old) || expired == now.Before(end) {
			t.Errorf("%s: expired %t, %q", now, expired, warning)
		}
	}
}
