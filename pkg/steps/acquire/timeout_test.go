package acquire

import (
	"flag"
	"testing"
	"time"
)

// A parse error would hide the later flag --failure-path.
func TestAcquireTimeoutParsesEveryDuration(t *testing.T) {
	for value, want := range map[string]time.Duration{"0": 0, "-1m": -time.Minute, "1d": 24 * time.Hour} {
		var o Options
		flags := flag.NewFlagSet("acquire", flag.ContinueOnError)
		o.Bind(flags)
		if err := flags.Set("acquire-timeout", value); err != nil || o.AcquireTimeout != want {
			t.Errorf("%s: got %s and %v, want %s", value, o.AcquireTimeout, err, want)
		}
	}
}
