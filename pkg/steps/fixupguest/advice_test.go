package fixupguest

import (
	"context"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"opdev.io/guestcluster/pkg/steps/step"
)

func TestAPhaseThatLastsShowsItsHintOnce(t *testing.T) {
	var out strings.Builder
	now, tries := time.Unix(1e9, 0), 0
	f := &fixup{Fixer: &Fixer{Now: func() time.Time { return now }}, out: &lines{to: &out}}
	err := f.perform(t.Context(), phase{name: "wait", limit: time.Hour, hint: hintSSH, run: func(*fixup, context.Context) error {
		now, tries = now.Add(20*time.Second), tries+1
		if tries < 5 {
			return step.ErrAgain
		}
		return nil
	}})
	if err != nil || strings.Count(out.String(), hintSSH) != 1 {
		t.Errorf("got %v and the log:\n%s", err, &out)
	}
}

func TestAPhaseThatRunsOutOfTimeNamesTheSetting(t *testing.T) {
	for name, want := range map[string]struct {
		timeout, after time.Duration
		text           string
	}{
		"wait for SSH":           {time.Hour, 10 * time.Minute, "slow or stuck: " + hintSSH + " (waited 10 min; each added hour of provisioning.timeout"},
		"set the pull secret":    {3 * time.Hour, time.Hour, "(waited 60 min; each added hour of provisioning.timeout"},
		"wait for the operators": {time.Hour, time.Hour, "only slow, raise provisioning.timeout"},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), want.timeout)
			defer cancel()
			f := &fixup{Fixer: newFixer(io.Discard), out: io.Discard}
			f.Timeout = want.timeout
			p := phases[slices.IndexFunc(phases, func(p phase) bool { return p.name == name })]
			p.run = func(*fixup, context.Context) error { return step.ErrAgain }
			began := time.Now()
			err := f.perform(ctx, p)
			if time.Since(began) != want.after || !strings.Contains(err.Error(), want.text) {
				t.Errorf("%s, after %s: %v", name, time.Since(began), err)
			}
		})
	}
}
