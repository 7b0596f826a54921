package pool

import (
	"testing"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestVersionChangesOnlyWithTheInputs(t *testing.T) {
	for name, tt := range map[string]struct {
		allowed      bool
		inputs, want string
	}{
		"the inputs were read":     {true, "hash", "1.37.0"},
		"the inputs were not read": {false, "hash", "1.36.3"},
		"the pool has no inputs":   {false, "", "1.37.0"},
	} {
		pool := &v1alpha1.ClusterPool{
			Spec:   v1alpha1.ClusterPoolSpec{Type: v1alpha1.TypeCustom, Template: v1alpha1.ClusterTemplate{OCPVersion: "1.37.0"}},
			Status: v1alpha1.ClusterPoolStatus{InputsHash: tt.inputs},
		}
		new(Reconciler).setPlatform(pool, "1.36.3", tt.allowed)
		if pool.Status.Version != tt.want {
			t.Errorf("%s: the version is %s, want %s", name, pool.Status.Version, tt.want)
		}
	}
}
