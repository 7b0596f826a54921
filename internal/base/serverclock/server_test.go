package serverclock

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"
)

func TestTheServersClockCounts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var off time.Duration
		server := httptest.NewTestServer(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Date", time.Now().Add(off).UTC().Format(http.TimeFormat))
		}))
		c := &Server{}
		client := &http.Client{Transport: c.Wrap(server.Client().Transport)}
		for _, off = range []time.Duration{0, time.Hour, -30 * 24 * time.Hour, 2 * time.Second} {
			if _, err := client.Get(server.URL); err != nil {
				t.Fatal(err)
			}
			want := off
			if off.Abs() < tolerated {
				want = 0 // two clocks are never quite the same
			}
			if got := time.Until(c.Now()); (got - want).Abs() > 2*time.Second {
				t.Errorf("a server that is off by %s: the clock is off by %s", off, got)
			}
		}
	})
}
