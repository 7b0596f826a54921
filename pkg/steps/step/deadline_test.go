package step

import (
	"testing"
	"time"
)

func TestTimeoutMayBeADeadline(t *testing.T) {
	now := time.Date(2030, 1, 1, 12, 0, 0, 0, time.UTC)
	for arg, want := range map[string]string{
		"--timeout=2030-01-01T14:30:00Z": "--timeout=2h30m0s",
		"--timeout=2030-01-01T11:00:00Z": "--timeout=1s",
		"--timeout=19m":                  "--timeout=19m",
		"2030-01-01T14:30:00Z":           "2030-01-01T14:30:00Z",
	} {
		if got := resolveDeadline([]string{arg}, now)[0]; got != want {
			t.Errorf("%s became %s, want %s", arg, got, want)
		}
	}
}
