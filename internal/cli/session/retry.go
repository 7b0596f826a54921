package session

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/util/wait"

	"opdev.io/guestcluster/internal/base/serverstart"
	"opdev.io/guestcluster/internal/base/sleep"
)

const (
	RequestTimeout = 20 * time.Second
	// OutageLimit is how long a single request is retried.
	OutageLimit = 3 * time.Minute
)

// Retry repeats a request until it succeeds, is refused or ctx ends.
func (s *Session) Retry(ctx context.Context, action string, request func(context.Context) error) error {
	backoff := wait.Backoff{Duration: 200 * time.Millisecond, Factor: 2, Jitter: 0.2, Steps: 4}
	var failed time.Time
	var last error
	for {
		attempt, cancel := context.WithTimeout(ctx, RequestTimeout)
		sent := time.Now()
		err := request(attempt)
		cancel()
		switch {
		case err == nil:
			return nil
		case sleep.Ended(ctx):
			return fmt.Errorf("%s: %w", action, cmp.Or(last, err))
		case transient(err):
			failed = time.Now()
		case sent.Sub(failed) > serverstart.Window, !apierrors.IsForbidden(err) && !apierrors.IsUnauthorized(err):
			return fmt.Errorf("%s: %w", action, err)
		}
		if last == nil {
			s.Printf("warning: %s: %v; retrying", action, err)
		}
		if last = err; !sleep.For(ctx, backoff.Step()) {
			return fmt.Errorf("%s: %w", action, err)
		}
	}
}

// transient says whether a request may succeed when repeated. Such a request may also have taken effect.
func transient(err error) bool {
	if status, ok := errors.AsType[*apierrors.StatusError](err); ok {
		code := status.Status().Code
		return code >= http.StatusInternalServerError || code == http.StatusTooManyRequests || code == http.StatusRequestTimeout
	}
	_, untrusted := errors.AsType[*tls.CertificateVerificationError](err)
	return !untrusted
}

// Background runs work until stop is called, which waits for it to return.
func Background(ctx context.Context, work func(context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	done := make(chan struct{})
	go func() {
		defer close(done)
		work(ctx)
	}()
	return func() {
		cancel()
		<-done
	}
}
