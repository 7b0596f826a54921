package plan

import (
	"testing"
	"time"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestHostControlPlanes(t *testing.T) {
	type instance = v1alpha1.ClusterInstance
	for name, tt := range map[string]struct {
		change func(*instance)
		want   GuestStep
	}{
		"a spare is not leased":  {want: GuestAils},
		"a spare that recovered": {change: func(i *instance) { i.Status.Host.UnreadyControlPlanes = nil }},
		"a leased cluster":       {change: leased},
		"a standalone cluster":   {change: func(i *instance) { i.Spec.PoolRef = nil }},
	} {
		i := hostInstance("a", 0)
		i.Spec.PoolRef = &v1alpha1.OwnerPool{UID: "pool"}
		i.Status.ReadyTime, i.Status.Host = hostTime(2*time.Hour), &v1alpha1.HostClusterStatus{UnreadyControlPlanes: []string{"h"}}
		if tt.change != nil {
			tt.change(i)
		}
		if got := HostControlPlanes(i); got.Step != tt.want {
			t.Errorf("%s: got %+v, want step %d", name, got, tt.want)
		}
	}
}
