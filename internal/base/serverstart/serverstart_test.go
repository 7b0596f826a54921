package serverstart

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/streaming/pkg/httpstream"
)

// outcome is a transport that gives every request one result, after a pause.
type outcome struct {
	// idle is how long the test waits before it sends the request.
	idle  time.Duration
	pause time.Duration
	code  int
	err   error
}

func (o outcome) RoundTrip(*http.Request) (*http.Response, error) {
	time.Sleep(o.pause)
	if o.err != nil {
		return nil, o.err
	}
	return &http.Response{StatusCode: o.code, Body: http.NoBody}, nil
}

func TestGuard(t *testing.T) {
	down, forbidden := outcome{err: syscall.ECONNREFUSED}, outcome{code: http.StatusForbidden}
	execForbidden := outcome{err: &httpstream.UpgradeFailureError{
		Cause: apierrors.NewForbidden(corev1.Resource("pods"), "node", io.EOF)}}
	noWebSocket := outcome{err: &httpstream.UpgradeFailureError{Cause: io.EOF}}
	after := func(pause time.Duration, o outcome) outcome {
		o.idle = pause
		return o
	}
	slowlyForbidden := outcome{pause: Window, code: http.StatusForbidden}
	const timeout = time.Minute
	for name, tt := range map[string]struct {
		earlier  []outcome
		last     outcome
		replaced bool
	}{
		"403 after an outage":         {[]outcome{down}, after(Window-time.Second, forbidden), true},
		"403 after a slow start":      {[]outcome{down}, after(Window-time.Second, slowlyForbidden), true},
		"401 after an outage":         {[]outcome{down}, outcome{code: http.StatusUnauthorized}, true},
		"403 after a success":         {[]outcome{down, {code: http.StatusOK}}, forbidden, true},
		"an exec after an outage":     {[]outcome{down}, execForbidden, true},
		"409 after an outage":         {[]outcome{down}, outcome{code: http.StatusConflict}, false},
		"a proxy without WebSockets":  {[]outcome{down}, noWebSocket, false},
		"403 without an outage":       {nil, forbidden, false},
		"403 that lasts":              {[]outcome{down, after(Window/2, forbidden)}, after(Window/2, forbidden), false},
		"403 that stays slow":         {[]outcome{down, slowlyForbidden}, slowlyForbidden, false},
		"403 after a refused exec":    {[]outcome{execForbidden}, forbidden, false},
		"403 after a failing webhook": {[]outcome{{code: http.StatusInternalServerError}}, forbidden, false},
		"403 after a slow request":    {[]outcome{{pause: 2 * timeout, err: context.DeadlineExceeded}}, forbidden, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var guard Guard
				send := func(o outcome) (*http.Response, error) {
					time.Sleep(o.idle)
					ctx, cancel := context.WithTimeout(t.Context(), timeout)
					defer cancel()
					return guard.Wrap(o).RoundTrip(httptest.NewRequestWithContext(ctx, http.MethodGet, "/", nil))
				}
				for _, o := range tt.earlier {
					_, _ = send(o)
				}
				response, err := send(tt.last)
				want := tt.last.err
				if tt.replaced {
					want = errStarting
				}
				if !errors.Is(err, want) {
					t.Fatalf("got %v, want %v", err, want)
				}
				if err == nil && response.StatusCode != tt.last.code {
					t.Errorf("got status %d, want %d", response.StatusCode, tt.last.code)
				}
				code := cmp.Or(tt.last.code, http.StatusForbidden) // The exec has its status in its error.
				if tt.replaced && !strings.HasSuffix(err.Error(), fmt.Sprintf("(status %d)", code)) {
					t.Errorf("got %q, want it to name status %d", err, code)
				}
			})
		})
	}
}
