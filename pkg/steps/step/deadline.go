package step

import (
	"slices"
	"strings"
	"time"
)

// resolveDeadline replaces an RFC 3339 time in --timeout by the duration until
// then. The tasks of a run share one deadline, whenever each of them starts.
func resolveDeadline(args []string, now time.Time) []string {
	const prefix = "--timeout="
	args = slices.Clone(args)
	for i, arg := range args {
		value, found := strings.CutPrefix(arg, prefix)
		if deadline, err := time.Parse(time.RFC3339, value); found && err == nil {
			args[i] = prefix + max(deadline.Sub(now).Round(time.Second), time.Second).String()
		}
	}
	return args
}
