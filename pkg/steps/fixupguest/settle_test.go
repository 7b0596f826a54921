package fixupguest

import (
	"encoding/json"
	"io"
	"regexp"
	"strings"
	"testing"
	"time"

	"opdev.io/guestcluster/pkg/steps/step"
)

// The operator baremetal has these conditions on every other platform.
func TestADisabledOperatorIsSettled(t *testing.T) {
	var o operator
	err := json.Unmarshal([]byte(`{"status": {"conditions": [
		{"type": "Available", "status": "True"}, {"type": "Disabled", "status": "True"}]}}`), &o)
	if err != nil || o.trouble() != "" {
		t.Errorf("got %q and %v", o.trouble(), err)
	}
}

func TestAProgressingOperatorIsAwaitedForFifteenMinutes(t *testing.T) {
	for name, tt := range map[string]struct {
		elapsed     time.Duration
		unavailable bool
		code        int
		text        string
	}{
		"before the limit":         {elapsed: 14 * time.Minute, code: step.ExitTimeout, text: "dns (Progressing)"},
		"after the limit":          {elapsed: 15 * time.Minute},
		"another is not Available": {time.Hour, true, step.ExitTimeout, "authentication (not Available)"},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBench(t)
			b.guest.Stale, b.guest.OperatorsNever = "clusteroperators/dns", tt.unavailable
			b.now = func() time.Time {
				// The time passes in each run of the step, once that run has found an unstable operator.
				log := b.out.String()
				if strings.LastIndex(log, "operators are not stable") > strings.LastIndex(log, "wait for SSH: started") {
					return time.Now().Add(tt.elapsed)
				}
				return time.Now()
			}
			if tt.code == step.ExitTimeout {
				b.timesOut("wait for the operators", tt.text)
				return
			}
			b.run(0)
			printed := strings.Count(b.out.String(), "operator dns is Available but Progressing: Fake")
			if printed != 1 {
				t.Errorf("the operator is printed %d times:\n%s", printed, b.out)
			}
		})
	}
}

// A new ingress certificate makes kube-apiserver roll out a second time, after the operators have looked well for a
// while. The test runs fifty times as fast as the step.
func TestTheOperatorsAreWatchedForAMinute(t *testing.T) {
	const speed = 50
	b := newBench(t)
	f := b.fixer()
	f.Settle = newFixer(io.Discard).Settle / speed
	b.check(f.Run(t.Context()), 0)
	printed := regexp.MustCompile(`wait for the operators: done in (\S+) s`).FindStringSubmatch(b.out.String())
	if printed == nil {
		t.Fatalf("the phase is not in the log:\n%s", b.out)
	}
	took, err := time.ParseDuration(printed[1] + "s")
	if err != nil || took*speed < time.Minute {
		t.Errorf("the step would end after %s: %v", took*speed, err)
	}
}
