package lessee

import (
	"cmp"
	"fmt"
	"math"
	"regexp"
	"strings"
	"time"
)

var withDays = regexp.MustCompile(`^([0-9.]+)d([0-9].*)?$`)

// ParseDuration parses a positive Go duration that may start with a number of
// 24-hour days: 90m, 2d, 1.5d, 1d12h.
func ParseDuration(text string) (time.Duration, error) {
	days, rest := "0", strings.TrimSpace(text)
	if match := withDays.FindStringSubmatch(rest); match != nil {
		days, rest = match[1], cmp.Or(match[2], "0")
	}
	hourPerDay, daysErr := time.ParseDuration(days + "h")
	d, err := time.ParseDuration(rest)
	switch {
	case daysErr != nil || err != nil || d < 0 || (d == 0 && hourPerDay == 0):
		return 0, fmt.Errorf("%q must be a positive duration such as 2h, 90m or 2d", text)
	case hourPerDay > (math.MaxInt64-d)/24:
		return 0, fmt.Errorf("%q is too long: use at most 106751d", text)
	}
	return 24*hourPerDay + d, nil
}
