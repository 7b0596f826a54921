package lessee

import (
	"strings"
	"testing"
	"time"
)

// durations has zero for text that is refused.
var durations = map[string]time.Duration{
	"90m": 90 * time.Minute, "2d": 48 * time.Hour, "1.5d": 36 * time.Hour, "1d12h30m": 36*time.Hour + 30*time.Minute,
	"0d1s": time.Second, " 2d\r\n": 48 * time.Hour, "106751d": 106751 * 24 * time.Hour,
	"": 0, "0": 0, "0d": 0, "2": 0, "d": 0, ".d": 0, "-1d": 0, "-1h": 0, "1d-1h": 0, "1d1": 0, "1d1d": 0, "1w": 0, "106752d": 0, "106751d24h": 0,
}

func TestParseDuration(t *testing.T) {
	for text, want := range durations {
		if got, err := ParseDuration(text); got != want || (err != nil) != (want == 0) {
			t.Errorf("ParseDuration(%q) = %s, %v; want %s", text, got, err, want)
		}
	}
}

func FuzzParseDuration(f *testing.F) {
	for text := range durations {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		got, err := ParseDuration(text)
		if want, _ := time.ParseDuration(text); want > 0 && got != want {
			t.Fatalf("%q is %s, but %s in Go", text, got, want)
		}
		if again, _ := ParseDuration(got.String()); again != got || (err == nil) != (got > 0) {
			t.Fatalf("%q is %s, %v; printed and parsed again, %s", text, got, err, again)
		}
	})
}

func TestOrderDurations(t *testing.T) {
	holder, params := Holder{Namespace: "ci", PipelineRun: "build", PipelineRunUID: "uid"}, AcquireParams()
	params[ParamPool], params[ParamTTL], params[ParamAcquireTimeout], params[ParamHoldOnFailure] = "p", "3d", "1d", "2d"
	order, problem := NewOrder(holder, params)
	if s := order.Lease().Spec; problem != nil || s.TTL.Hours() != 72 || s.AcquireTimeout.Hours() != 24 || s.HoldOnFailure.Hours() != 48 {
		t.Errorf("spec %+v, problem %v", s, problem)
	}
	if _, p := NewOrder(Holder{Namespace: "ci", RunUID: "uid"}, params); p == nil || !strings.Contains(p.Text, "remove hold-on-failure") {
		t.Errorf("a hold without a PipelineRun: %v", p)
	}
	params[ParamHoldOnFailure] = "true"
	if _, p := NewOrder(holder, params); p == nil || !strings.Contains(p.Text, `hold-on-failure "true" must be a positive duration`) {
		t.Errorf("a hold that is no duration: %v", p)
	}
}
