package window

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"
	_ "time/tzdata"
)

func at(t *testing.T, text string) time.Time {
	t.Helper()
	parsed, err := time.Parse("2006-01-02T15:04Z07:00", text)
	if err != nil {
		t.Fatal(err)
	}
	return parsed
}

func TestStartsFollowTheZonesClock(t *testing.T) {
	for name, tt := range map[string]struct {
		cron, zone, after string
		want              []string
	}{
		"UTC by default":      {"0 8 * * mon-fri", "", "2026-03-06T08:00Z", []string{"2026-03-09T08:00Z", "2026-03-10T08:00Z"}},
		"spaces and capitals": {" 0  8 * *\tMON ", "UTC", "2026-03-06T08:00Z", []string{"2026-03-09T08:00Z"}},
		"a macro":             {"@daily", "Asia/Kolkata", "2026-03-06T08:00Z", []string{"2026-03-07T00:00+05:30"}},
		"a leap day":          {"0 0 29 2 *", "", "2026-03-06T08:00Z", []string{"2028-02-29T00:00Z", "2032-02-29T00:00Z"}},
		"either day matches":  {"0 0 10 * sun", "", "2026-03-06T08:00Z", []string{"2026-03-08T00:00Z", "2026-03-10T00:00Z"}},
		"summer time begins":  {"0 8 * * *", "Europe/Berlin", "2026-03-28T00:00Z", []string{"2026-03-28T08:00+01:00", "2026-03-29T08:00+02:00"}},
		"summer time ends":    {"0 8 * * *", "Europe/Berlin", "2026-10-24T00:00Z", []string{"2026-10-24T08:00+02:00", "2026-10-25T08:00+01:00"}},
		"a skipped time":      {"30 2 * * *", "America/New_York", "2026-03-07T12:00Z", []string{"2026-03-08T03:00-04:00", "2026-03-09T02:30-04:00"}},
		"a repeated time":     {"30 2 * * *", "Europe/Berlin", "2026-10-24T12:00Z", []string{"2026-10-25T02:30+02:00", "2026-10-26T02:30+01:00"}},
		"during the repeat":   {"30 2 * * *", "Europe/Berlin", "2026-10-25T02:10+01:00", []string{"2026-10-26T02:30+01:00"}},
		"a skipped midnight":  {"0 0 * * *", "America/Santiago", "2026-09-05T12:00Z", []string{"2026-09-06T01:00-03:00", "2026-09-07T00:00-03:00"}},
		"a skipped day":       {"0 8 * * *", "Pacific/Apia", "2011-12-29T09:00-10:00", []string{"2011-12-31T00:00+14:00", "2011-12-31T08:00+14:00"}},
	} {
		t.Run(name, func(t *testing.T) {
			s, err := Parse(tt.cron, time.Hour, tt.zone)
			if err != nil {
				t.Fatal(err)
			}
			got := at(t, tt.after)
			for _, want := range tt.want {
				if got = s.NextStart(got); !got.Equal(at(t, want)) {
					t.Fatalf("starts at %s, want %s", got, want)
				}
			}
		})
	}
}

func TestBadInputIsNamed(t *testing.T) {
	for _, tt := range []struct{ cron, zone, want string }{
		{"0 8 * *", "", `cron "0 8 * *" is invalid (expected exactly 5 fields, found 4`},
		{"0 0 8 * * *", "", "found 6"},
		{"0 24 * * *", "", "above maximum (23)"},
		{"0 8 * * 7", "", "0 to 6, or sun to sat"},
		{"0 8 * * monday", "", "(failed to parse int from monday): write minute"},
		{"*/0 * * * *", "", "positive number"},
		{" ", "", "is invalid"},
		{"0 0 30 2 *", "", "matches no date"},
		{", * * * *", "", "has an empty list"},
		{"@every 1h", "", "has no fixed times"},
		{"@reboot", "", "is invalid"},
		{"TZ=UTC", "", "use the field timeZone"},
		{"CRON_TZ=Asia/Tokyo 0 8 * * *", "", "use the field timeZone"},
		{"0 8 * * *", "Europe/Berlim", `timeZone "Europe/Berlim" is unknown: use an IANA name`},
		{"0 8 * * *", "Europe", "is unknown"},
		{"0 8 * * *", "+02:00", "is unknown"},
		{"0 8 * * *", "Local", "is unknown"},
	} {
		if _, err := Parse(tt.cron, time.Hour, tt.zone); err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%q in %q: %v, want %q", tt.cron, tt.zone, err, tt.want)
		}
	}
}

// The model watches the zone's clock minute by minute, across a change of its offset.
func TestWindowsAgreeWithAWatchedClock(t *testing.T) {
	zones := []string{"Europe/Berlin", "America/New_York", "America/Santiago", "Australia/Lord_Howe", "Pacific/Chatham", "America/Nuuk"}
	for seed := range uint64(100) {
		random := rand.New(rand.NewPCG(seed, 0))
		minute, hour, duration := 15*random.IntN(4), (23+random.IntN(5))%24, time.Duration(1+random.IntN(30*60))*time.Minute
		s, err := Parse(fmt.Sprintf("%d %d * * *", minute, hour), duration, zones[random.IntN(len(zones))])
		if err != nil {
			t.Fatal(err)
		}
		_, change := time.Date(2026, time.Month(1+random.IntN(12)), 1, 0, 0, 0, 0, s.zone).ZoneBounds()
		var latest, closes time.Time
		for now := change.Add(-3 * day); now.Before(change.Add(2 * day)); now = now.Add(time.Minute) {
			shown := time.Date(now.Year(), now.Month(), now.Day(), now.Hour(), now.Minute(), 0, 0, time.UTC)
			if latest.IsZero() {
				latest = shown
			}
			for latest.Before(shown) {
				if latest = latest.Add(time.Minute); latest.Hour() == hour && latest.Minute() == minute {
					closes = now.Add(duration)
				}
			}
			if now.After(change.Add(-day)) && now.Minute()%5 == 0 {
				if _, open := s.OpenUntil(now); open != now.Before(closes) {
					t.Fatalf("seed %d: %02d:%02d for %s: open is %t at %s", seed, hour, minute, duration, open, now)
				}
			}
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, seed := range []string{"0 8 * * mon-fri", "*/5 1-3,22 ? jan *", "@weekly", "TZ=", ", , , , ,", "0 , * * *"} {
		f.Add(seed, int32(1792890000))
	}
	f.Fuzz(func(t *testing.T, expression string, unix int32) {
		s, err := Parse(expression, time.Hour, "Europe/Berlin")
		if err != nil {
			return
		}
		now := time.Unix(int64(unix), 0)
		start := s.NextStart(now)
		if _, open := s.OpenUntil(start); !start.After(now) || !open {
			t.Errorf("%q after %s starts at %s; open then: %t", expression, now, start, open)
		}
	})
}
