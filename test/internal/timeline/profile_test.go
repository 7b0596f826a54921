package timeline

import (
	"strings"
	"testing"
	"time"
)

func TestPhasesDivideASpan(t *testing.T) {
	at := func(second int64) time.Time { return time.Unix(second, 0) }
	line := Timeline{events: []event{
		{at(4), "b: joined"}, {at(3), "a: joined"}, {at(2), "Node: Ready"}, {at(11), "c: joined"},
	}}
	var out strings.Builder
	line.PrintProfile(&out, "test", []Phase{{"join", "joined"}, {"ready", "Ready"}, {"dns", "answers"}, {"rest", ""}}, []Span{{at(1), at(10)}})
	const want = "profile of test join 3.00 s (3.00 to 3.00) ready 0.00 s (0.00 to 0.00) " +
		"dns 0.00 s (0.00 to 0.00); its end is missing in 1 of 1 rounds rest 6.00 s (6.00 to 6.00)"
	if got := strings.Join(strings.Fields(out.String()), " "); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}
