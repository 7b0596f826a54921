// Package window finds the recurring periods that a cron expression, a duration and a time zone describe.
package window

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/robfig/cron/v3"
)

const day = 24 * time.Hour

// Series is a recurring window. A window includes its start and excludes its end.
type Series struct {
	starts   cron.Schedule
	duration time.Duration
	zone     *time.Location
}

// Parse reads an expression as a CronJob does. An empty zone is UTC.
func Parse(expression string, duration time.Duration, zone string) (Series, error) {
	starts, err := parseCron(strings.TrimSpace(expression))
	if err != nil {
		return Series{}, fmt.Errorf("cron %q %w", expression, err)
	}
	location, err := time.LoadLocation(zone)
	if err != nil || zone == "Local" || zone == "localtime" {
		return Series{}, fmt.Errorf("timeZone %q is unknown: use an IANA name such as Europe/Berlin", zone)
	}
	return Series{starts: starts, duration: duration, zone: location}, nil
}

func parseCron(expression string) (cron.Schedule, error) {
	const form = `write minute, hour, day of month, month and day of week (0 to 6, or sun to sat), such as "0 8 * * mon-fri"`
	switch {
	case strings.Contains(expression, "TZ="): // the library panics if no space follows
		return nil, errors.New("names a time zone: use the field timeZone")
	case strings.HasPrefix(expression, "@every"):
		return nil, fmt.Errorf("has no fixed times: %s", form)
	case slices.ContainsFunc(strings.Fields(expression), func(field string) bool { return strings.Trim(field, ",") == "" }):
		return nil, fmt.Errorf("has an empty list: %s", form) // the library would try each minute of five years
	}
	starts, err := cron.ParseStandard(expression)
	if err != nil {
		problem, _, _ := strings.Cut(err.Error(), ": strconv.")
		return nil, fmt.Errorf("is invalid (%s): %s", problem, form)
	}
	if starts.Next(time.Unix(0, 0).UTC()).IsZero() {
		return nil, fmt.Errorf("matches no date: %s", form)
	}
	return starts, nil
}

// OpenUntil returns the end of the earliest window that is open at t.
func (s Series) OpenUntil(t time.Time) (end time.Time, open bool) {
	start := s.NextStart(t.Add(-s.duration))
	return start.Add(s.duration), !start.IsZero() && !start.After(t)
}

// NextStart returns the first start after t; zero if there is none within five years.
// The library gets readings of the zone's clock as UTC. Given the zone, it would skip a
// start that daylight saving skips, and repeat one that it repeats.
func (s Series) NextStart(t time.Time) time.Time {
	for reading := s.starts.Next(s.reading(t)); !reading.IsZero(); reading = s.starts.Next(reading) {
		if start := s.reaches(reading); start.After(t) {
			return start
		}
	}
	return time.Time{}
}

func (s Series) offset(t time.Time) time.Duration {
	_, seconds := t.In(s.zone).Zone()
	return time.Duration(seconds) * time.Second
}

// reading is what the zone's clock shows at t.
func (s Series) reading(t time.Time) time.Time { return t.UTC().Add(s.offset(t)) }

// reaches returns when the zone's clock first shows a reading, or jumps over it.
func (s Series) reaches(reading time.Time) time.Time {
	byOldOffset, byNewOffset := reading.Add(-s.offset(reading.Add(-day))), reading.Add(-s.offset(reading.Add(day)))
	for _, t := range []time.Time{byOldOffset, byNewOffset} {
		if s.reading(t).Equal(reading) {
			return t
		}
	}
	jump, _ := byOldOffset.In(s.zone).ZoneBounds()
	return jump.UTC()
}
