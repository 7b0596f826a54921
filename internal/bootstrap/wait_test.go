package bootstrap

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"k8s.io/client-go/rest"
)

func TestErrorsThatDifferInNumbersDoNotFloodTheLog(t *testing.T) {
	simulate(t, "a port changes with each attempt", func(w *world) {
		port := 9990
		e := engine{Config: w.Config}
		err := e.poll(w.t.Context(), "a webhook", 80*time.Second, nil, func(context.Context, rest.Interface) error {
			port++
			return fmt.Errorf("read tcp 127.0.0.1:%d: connection reset by peer", port)
		})
		w.wantError(err, ErrTimeout, fmt.Sprint(port))
		// A count that changes must still appear, so the line is repeated every 30 seconds.
		if lines := strings.Count(w.log.String(), "\n"); lines != 3 {
			w.t.Errorf("got %d lines, want 3", lines)
		}
	})
}
