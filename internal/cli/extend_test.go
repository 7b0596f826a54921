package cli

import (
	"io"
	"strings"
	"testing"
	"time"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestExtendNamesThePoolsRefusal(t *testing.T) {
	const cause = "the pool no longer allows this namespace"
	lease := &v1alpha1.ClusterLease{}
	lease.Spec.TTL, lease.Status.EffectiveTTL = apiDuration(1000*time.Hour), apiDuration(time.Hour)
	lease.MarkExtensionRefusal(cause)
	s := &session{progress: newProgress(io.Discard)}
	if _, err := s.extend(t.Context(), lease, 2*time.Hour); err == nil || !strings.Contains(err.Error(), cause) {
		t.Errorf("got %v, want %q", err, cause)
	}
}
