package plan

import (
	"testing"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestRefusedClaimPrecedesRefusedRepair(t *testing.T) {
	i, l := &v1alpha1.ClusterInstance{}, newLease()
	i.MarkNotAllowed(v1alpha1.ReasonRequestRefused, "repair")
	l.MarkDegraded(v1alpha1.ReasonRequestRefused, "claim")
	if got := InstanceBlockage(i, []*v1alpha1.ClusterLease{l}); got != "RequestRefused: claim" {
		t.Errorf("got %q", got)
	}
}
