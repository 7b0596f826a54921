// Package sleep waits for a time or for the end of a context.
package sleep

import (
	"context"
	"time"
)

// For waits for d, or until ctx ends. It reports whether ctx is still live.
func For(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
	return ctx.Err() == nil
}

// Ended reports whether ctx has ended. If only its deadline has passed, it waits for the timer that ends it.
// In that moment, dialers and client-go's rate limiter already fail, with errors that say nothing about the server.
func Ended(ctx context.Context) bool {
	deadline, limited := ctx.Deadline()
	if limited && !time.Now().Before(deadline) {
		<-ctx.Done()
	}
	return ctx.Err() != nil
}
