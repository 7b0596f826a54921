package plan

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestOlderInstancesKeepAPoolExposed(t *testing.T) {
	type instance = v1alpha1.ClusterInstance
	pool := &v1alpha1.ClusterPool{ObjectMeta: metav1.ObjectMeta{UID: "pool"}}
	for name, tt := range map[string]struct {
		change  func(*instance)
		exposed bool
	}{
		"an open Route":                  {func(*instance) {}, true},
		"a Route of an earlier release":  {func(i *instance) { i.Status.Exposure = "" }, true},
		"a Route with ranges":            {func(i *instance) { i.Spec.Template.AllowedSourceRanges = []string{"192.0.2.7"} }, false},
		"a cluster IP":                   {func(i *instance) { i.Status.Exposure = v1alpha1.ExposureClusterIP }, false},
		"no endpoint yet":                {func(i *instance) { i.Status = v1alpha1.ClusterInstanceStatus{} }, false},
		"a terminating instance":         {func(i *instance) { i.DeletionTimestamp = &metav1.Time{Time: noon} }, false},
		"a standalone one with its name": {func(i *instance) { i.Spec.PoolRef = nil }, false},
	} {
		i := spare("pool-0", "earlier", 0)
		i.Spec.PoolRef, i.Status.Exposure, i.Status.APIEndpoint = &v1alpha1.OwnerPool{UID: pool.UID}, v1alpha1.ExposureRoute, "https://api.test"
		tt.change(i)
		if got := APIRestricted(pool, v1alpha1.ExposureClusterIP, []*instance{i}, nil); got.OK == tt.exposed || strings.Contains(got.Message, "pool-0") != tt.exposed {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}
