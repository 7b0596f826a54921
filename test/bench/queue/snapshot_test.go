package queue

import (
	"slices"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestAFailedClusterCountsUntilItIsGone(t *testing.T) {
	for name, tt := range map[string]struct {
		pipeline      string
		deprovisioned metav1.ConditionStatus
		want          stage
	}{
		"without a deprovision Pipeline": {"", "", remains},
		"while that runs":                {"delete", metav1.ConditionFalse, deleting},
		"when that has succeeded":        {"delete", metav1.ConditionTrue, absent},
	} {
		i := &v1alpha1.ClusterInstance{}
		i.Spec.Provisioning = &v1alpha1.Provisioning{DeprovisionPipeline: tt.pipeline}
		i.Status.Run, i.Status.Failure = &v1alpha1.RunStatus{}, &v1alpha1.FailureStatus{}
		i.Status.Conditions = []metav1.Condition{{Type: v1alpha1.ConditionDeprovisioned, Status: tt.deprovisioned}}
		if got := stageOf(i); got != tt.want {
			t.Errorf("%s: stage %d, want %d", name, got, tt.want)
		}
	}
}

func TestPoolsOfASelector(t *testing.T) {
	o := objects{pools: map[types.UID]*v1alpha1.ClusterPool{}}
	for _, p := range pools {
		o.pools[types.UID(p.Name)] = p.object()
	}
	for name, tt := range map[string]struct {
		ttl      time.Duration
		waitsFor string
		want     []string
	}{
		"all that match":              {time.Hour, "", []string{"small-a", "small-b"}},
		"its own first":               {time.Hour, "small-b", []string{"small-b", "small-a"}},
		"those that grant its TTL":    {4 * time.Hour, "", []string{"small-b"}},
		"its own, whatever it grants": {4 * time.Hour, "small-a", []string{"small-a", "small-b"}},
	} {
		l := (&client{run: run{Job: job{TTL: tt.ttl}}}).lease("any", anySmall[0])
		l.MarkPool(tt.waitsFor)
		if got := o.poolsFor(l); !slices.Equal(got, tt.want) {
			t.Errorf("%s: got %v, want %v", name, got, tt.want)
		}
	}
}
