package health

import (
	"cmp"
	"math/rand/v2"
	"testing"
	"time"
)

var noon = time.Date(2027, 1, 1, 12, 0, 0, 0, time.UTC)

func TestVerdictAfterTenMinutes(t *testing.T) {
	one, both := Count{1, 1}, Count{2, 2}
	for name, row := range map[string]struct {
		facts Facts
		want  Verdict
	}{
		"it is alone":                         {Facts{Spares: one}, Replace},
		"it is all that an outage has left":   {Facts{Spares: one, Suspended: true}, Suspend},
		"it is protected":                     {Facts{Spares: one, Protected: true}, Withhold},
		"half of the spares fail":             {Facts{Spares: Count{4, 2}, Suspended: true}, Replace},
		"most spares fail":                    {Facts{Spares: Count{3, 2}}, Suspend},
		"the leased ones fail too":            {Facts{Spares: one, Leased: both}, Suspend},
		"they do, but a spare answers":        {Facts{Spares: Count{2, 1}, Leased: both}, Replace},
		"they do, but one of them answers":    {Facts{Spares: one, Leased: Count{3, 2}}, Replace},
		"leased ones prove the network":       {Facts{Spares: both, Leased: Count{2, 0}}, Replace},
		"they prove nothing of degraded ones": {Facts{Spares: both, Leased: Count{2, 0}, Answers: true}, Suspend},
		"nor do they excuse one":              {Facts{Spares: one, Leased: one, Answers: true}, Replace},
		"a degraded one makes room":           {Facts{Spares: both, Answers: true, RoomNeeded: true}, Yield},
		"an unreachable one does not":         {Facts{Spares: both, RoomNeeded: true}, Suspend},
	} {
		var streak Streak
		var got Verdict
		for minute := range time.Duration(11) {
			row.facts.Probed = noon.Add(minute * time.Minute)
			got, streak = Judge(row.facts, streak, row.facts.Probed)
		}
		if got != row.want {
			t.Errorf("%s: got verdict %d, want %d", name, got, row.want)
		}
	}
}

func TestReplacementNeedsTenObservedMinutesWithoutAnOutage(t *testing.T) {
	for seed := range uint64(200) {
		random := rand.New(rand.NewPCG(seed, 0))
		var streak Streak
		probed, excused, first := noon, noon, time.Time{}
		for range 100 {
			facts := Facts{Probed: probed, Answers: random.IntN(2) == 0, Spares: Count{4, 1}}
			if random.IntN(15) == 0 {
				facts.Spares.Failing, excused = 3, probed
			}
			age := time.Duration(random.IntN(2)) * 30 * time.Second
			var got Verdict
			got, streak = Judge(facts, streak, probed.Add(age))
			first = cmp.Or(first, probed.Add(age))
			want := age == 0 && min(probed.Sub(excused), probed.Sub(first)) >= 10*time.Minute
			if (got == Replace) != want {
				t.Fatalf("seed %d: verdict %d on a probe of %s ago, %s after the last excuse", seed, got, age, probed.Sub(excused))
			}
			probed = probed.Add(time.Minute)
			if random.IntN(30) == 0 { // the controller was suspended
				probed = probed.AddDate(0, 1, 0)
				first = time.Time{}
			}
		}
	}
}
