package broker

import (
	"net/http"
	"net/http/httptest"
	"testing"
)

func TestTallyCountsOnlyFaultsThatFired(t *testing.T) {
	write := httptest.NewRequest(http.MethodPut, "/secrets/a", nil)
	crash := func(at int) func(*Tally) {
		return func(tally *Tally) {
			c := NewFailure(at, Unsent, false)
			c.count(write)
			tally.Crash(c)
		}
	}
	watch := func(from int, released bool) func(*Tally) {
		return func(tally *Tally) {
			b := NewBlindfold("secrets", from, Stale)
			if released {
				b.Release()
			}
			b.unseen([]byte(`{"type":"ADDED"}`))
			tally.Watch(b)
		}
	}
	for name, tt := range map[string]struct {
		run  func(*Tally)
		want int64
	}{
		"the last call":              {crash(1), 1},
		"beyond the last call":       {crash(2), 0},
		"the last event":             {watch(1, false), 1},
		"beyond the last event":      {watch(2, false), 0},
		"an event after the release": {watch(1, true), 0},
	} {
		t.Run(name, func(t *testing.T) {
			var tally Tally
			tt.run(&tally)
			if got := tally.fired.Load(); got != tt.want {
				t.Errorf("%d faults fired, want %d", got, tt.want)
			}
		})
	}
}
