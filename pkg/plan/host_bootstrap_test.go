package plan

import (
	"testing"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestAwaitBootstrapReset(t *testing.T) {
	quarantine := func(h *v1alpha1.Host) { h.MarkPhase(v1alpha1.HostQuarantined, v1alpha1.ReasonResetFailed, "") }
	for name, tt := range map[string]struct {
		change func(*v1alpha1.Host)
		want   GuestStep
	}{
		"still claimed":                  {func(*v1alpha1.Host) {}, GuestAils},
		"released":                       {func(h *v1alpha1.Host) { h.RequestReset(v1alpha1.HostResetNormal) }, GuestAils},
		"reset":                          {func(h *v1alpha1.Host) { h.Spec.Claim = nil }, GuestRuns},
		"quarantined":                    {quarantine, GuestGiveUp},
		"quarantined after its next use": {func(h *v1alpha1.Host) { claimFor(h, "b"); quarantine(h) }, GuestRuns},
		"deleted and listed again":       {func(h *v1alpha1.Host) { h.UID, h.Spec.Claim = "new", nil }, GuestGiveUp},
	} {
		i, h := pivotInstance("a", 3, 0), availableFacts().Host
		i.Status.Host = &v1alpha1.HostClusterStatus{ReleasedHost: &v1alpha1.HostReference{Name: h.Name, UID: h.UID}}
		claimFor(h, "a")
		tt.change(h)
		if got := AwaitBootstrapReset(i, h); got.Step != tt.want {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}
