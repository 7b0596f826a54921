package step

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"
)

// lateContext ends a second after its deadline, as a context does for a moment in a busy process.
type lateContext struct{ context.Context }

func (c lateContext) Deadline() (time.Time, bool) {
	end, ok := c.Context.Deadline()
	return end.Add(-time.Second), ok
}

func TestRetryKeepsTheCauseFromBeforeTheDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		pause := wait.Backoff{Duration: 100 * time.Millisecond}
		err := Retry(lateContext{ctx}, pause, io.Discard, func(ctx context.Context) error {
			deadline, _ := ctx.Deadline()
			if time.Now().Before(deadline) {
				return errors.New("no route")
			}
			return errors.New("rate: Wait(n=1) would exceed context deadline")
		})
		if ExitCode(err) != ExitTimeout || !strings.Contains(err.Error(), "no route") {
			t.Errorf("got exit code %d and %v, want a timeout with its cause", ExitCode(err), err)
		}
	})
}
