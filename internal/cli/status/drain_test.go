package status

import (
	"strings"
	"testing"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestADrainShowsUntilItHasEnded(t *testing.T) {
	for phase, want := range map[v1alpha1.HostPhase]string{
		v1alpha1.HostInUse: " InUse,Draining ", v1alpha1.HostQuarantined: " Quarantined,Draining ", v1alpha1.HostUnavailable: " Unavailable ",
	} {
		h := &v1alpha1.Host{Spec: v1alpha1.HostSpec{Drain: true}, Status: v1alpha1.HostStatus{Phase: phase}}
		if text := summarize(nil, nil, []*v1alpha1.Host{h}, nil).Text(Style{}); !strings.Contains(text, want) {
			t.Errorf("no %q in:\n%s", want, text)
		}
	}
}
