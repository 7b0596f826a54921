package serverstart

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	coreclient "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"
)

// server cannot be reached while it is down, refuses requests until it is ready, and then echoes their bodies.
type server struct {
	down    bool
	ready   time.Time
	refusal metav1.Status
}

func (s *server) RoundTrip(r *http.Request) (*http.Response, error) {
	if s.down {
		return nil, syscall.ECONNREFUSED
	}
	w := httptest.NewRecorder()
	w.Header().Set("Content-Type", "application/json")
	if time.Now().Before(s.ready) {
		w.WriteHeader(int(s.refusal.Code))
		err := json.NewEncoder(w).Encode(s.refusal)
		return w.Result(), err
	}
	_, err := io.Copy(w, r.Body)
	return w.Result(), err
}

func TestRetryRefusals(t *testing.T) {
	forbidden := apierrors.NewForbidden(corev1.Resource("secrets"), "a", io.EOF).Status()
	unauthorized := apierrors.NewUnauthorized("no").Status()
	conflict := apierrors.NewConflict(corev1.Resource("secrets"), "a", io.EOF).Status()
	const moment, always = 300 * time.Millisecond, time.Hour
	for name, tt := range map[string]struct {
		outage, cancelled bool
		// The request is sent after pause, and the server then refuses it for lasts.
		pause, lasts time.Duration
		refusal      metav1.Status
		want         metav1.StatusReason
		takes        time.Duration
	}{
		"403 after an outage": {outage: true, refusal: forbidden, lasts: moment, takes: time.Second},
		"401 after an outage": {outage: true, refusal: unauthorized, lasts: moment, takes: time.Second},
		"403 that lasts": {
			outage: true, refusal: forbidden, lasts: always, want: forbidden.Reason, takes: 10 * time.Second},
		"403 that outlasts the window": {outage: true, pause: Window - 2*time.Second,
			refusal: forbidden, lasts: always, want: forbidden.Reason, takes: 2 * time.Second},
		"403 without an outage": {refusal: forbidden, lasts: moment, want: forbidden.Reason},
		"403 after a cancelled request": {
			outage: true, cancelled: true, refusal: forbidden, lasts: moment, want: forbidden.Reason},
		"another error after an outage": {outage: true, refusal: conflict, lasts: moment, want: conflict.Reason},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				api := &server{down: true, refusal: tt.refusal}
				api.refusal.Kind, api.refusal.APIVersion = "Status", "v1"
				config := &rest.Config{Transport: api, QPS: -1}
				config.ContentType = "application/json"
				RetryRefusals(config)
				create := func(ctx context.Context) (*corev1.Secret, error) {
					secrets := coreclient.NewForConfigOrDie(config).Secrets("ci") // Each request has its own client.
					return secrets.Create(ctx, &corev1.Secret{Type: "sent"}, metav1.CreateOptions{})
				}
				ctx, cancel := context.WithCancel(t.Context())
				defer cancel()
				if tt.cancelled {
					config.Transport = cancelling{cancel}
				}
				if tt.outage {
					_, _ = create(ctx)
				}
				time.Sleep(tt.pause)

				start := time.Now()
				config.Transport, api.down, api.ready = api, false, start.Add(tt.lasts)
				secret, err := create(t.Context())
				if apierrors.ReasonForError(err) != tt.want || time.Since(start) != tt.takes {
					t.Errorf("got %v after %s, want reason %q after %s", err, time.Since(start), tt.want, tt.takes)
				}
				if tt.want == "" && secret.Type != "sent" {
					t.Errorf("the repeated request has created %v: %v", secret, err)
				}
			})
		})
	}
}

// cancelling is a transport whose caller gives up during the request.
type cancelling struct{ cancel context.CancelFunc }

func (c cancelling) RoundTrip(r *http.Request) (*http.Response, error) {
	c.cancel()
	return nil, r.Context().Err()
}
