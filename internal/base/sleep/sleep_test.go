package sleep

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestFor(t *testing.T) {
	for name, tt := range map[string]struct {
		duration, timeout, waits time.Duration
		live                     bool
	}{
		"the time passes":               {time.Second, time.Minute, time.Second, true},
		"the context ends first":        {time.Minute, time.Second, time.Second, false},
		"the context has ended already": {0, 0, 0, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), tt.timeout)
			defer cancel()
			began := time.Now()
			if live := For(ctx, tt.duration); live != tt.live || time.Since(began) != tt.waits {
				t.Errorf("%s: got %t after %s", name, live, time.Since(began))
			}
		})
	}
}
