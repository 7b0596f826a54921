package plan

import (
	"testing"
	"time"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestHostControlPlanes(t *testing.T) {
	type instance = v1alpha1.ClusterInstance
	for name, tt := range map[string]struct {
		change  func(*instance)
		lost    time.Duration
		failing int
		want    GuestStep
	}{
		"a spare is not leased":              {lost: 9 * time.Minute, want: GuestAils},
		"and is replaced":                    {lost: 10 * time.Minute, want: GuestGiveUp},
		"unless most of the pool is unready": {lost: time.Hour, failing: 2, want: GuestAils},
		"a spare that recovered":             {change: func(i *instance) { i.Status.Host.UnreadyControlPlanes = nil }, lost: time.Hour},
		"a leased cluster":                   {change: leased, lost: time.Hour},
		"a standalone cluster":               {change: func(i *instance) { i.Spec.PoolRef = nil }, lost: time.Hour},
	} {
		i := hostInstance("a", 0)
		i.Spec.PoolRef = &v1alpha1.OwnerPool{UID: "pool"}
		i.Status.ReadyTime, i.Status.Host = hostTime(2*time.Hour), &v1alpha1.HostClusterStatus{UnreadyControlPlanes: []string{"h"}}
		if tt.change != nil {
			tt.change(i)
		}
		if got := HostControlPlanes(i, hostNow.Add(-tt.lost), 3, tt.failing, hostNow); got.Step != tt.want {
			t.Errorf("%s: got %+v, want step %d", name, got, tt.want)
		}
	}
}
