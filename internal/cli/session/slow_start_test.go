package session

import (
	"context"
	"io"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"opdev.io/guestcluster/internal/base/serverstart"
	"opdev.io/guestcluster/internal/cli/cmdutil"
)

func TestRetryRepeatsTheFirstRefusalAfterASlowStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, requests := &Session{Progress: cmdutil.NewProgress(io.Discard)}, 0
		err := s.Retry(t.Context(), "read", func(context.Context) error {
			requests++
			if requests == 1 {
				return apierrors.NewServiceUnavailable("the API server is down")
			}
			time.Sleep(serverstart.Window)
			return apierrors.NewForbidden(corev1.Resource("secrets"), "access", io.EOF)
		})
		if !apierrors.IsForbidden(err) || requests != 3 {
			t.Errorf("got %v after %d requests, want the second refusal, after 3", err, requests)
		}
	})
}
