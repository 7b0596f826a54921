package plan

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestBlockedInstancesReachPoolAndLease(t *testing.T) {
	rejected := &v1alpha1.ClusterInstance{}
	rejected.MarkNotAllowed(v1alpha1.ReasonRouteNotAdmitted, "host taken")
	for name, row := range map[string]struct {
		instances []PoolInstance
		want      string
	}{
		"any reason of ProvisioningAllowed": {[]PoolInstance{{Name: "p-0", Blocked: InstanceBlockage(rejected, nil)}}, "instance p-0: RouteNotAdmitted: host taken"},
		"the lowest slot, in any order":     {[]PoolInstance{{Slot: 1, Blocked: "b"}, {Name: "p-0", Blocked: "a"}, {Slot: 2, Blocked: "c"}}, "instance p-0: a"},
		"no instance of another pool":       {[]PoolInstance{{Foreign: true, Blocked: "a"}}, ""},
		"no new instance":                   {[]PoolInstance{{NoStatusSince: noon}}, ""},
		"a status that is never written":    {[]PoolInstance{{NoStatusSince: noon.Add(-statusGrace)}}, "no status; a refused status write is reported in kubectl events -n clusters --for"},
	} {
		pool := &v1alpha1.ClusterPool{Spec: v1alpha1.ClusterPoolSpec{MaxSize: 4, WarmSpares: 4, MaxConcurrent: 4}}
		next := Pool(PoolFacts{Namespace: "clusters", Spec: pool.Spec, Instances: row.instances, Allowed: v1alpha1.Verdict{OK: true}}, noon)
		pool.MarkHealthy(next.Healthy)
		wait := WaitFor(pool, 1, 1)
		if (wait.Reason == v1alpha1.ReasonInstanceBlocked) != (row.want != "") || !strings.Contains(wait.Message, row.want) || len(next.Create) == 0 {
			t.Errorf("%s: the lease gets %+v, and the pool creates %v", name, wait, next.Create)
		}
	}
}

func TestAFailedRunReachesTheLeaseAtOnce(t *testing.T) {
	pool, lease := &v1alpha1.ClusterPool{}, &v1alpha1.ClusterLease{}
	wait := WaitFor(pool, 1, 1)
	lease.MarkWaiting(wait.Reason, wait.Message, 1, metav1.NewTime(noon))
	pool.Status.ConsecutiveFailures, pool.Status.LastFailure = 1, &v1alpha1.FailureStatus{Message: "denied request"}
	wait = WaitFor(pool, 1, 1)
	if write, _ := TellWait(lease, wait, noon); !write || !strings.Contains(wait.Message, "denied request") {
		t.Errorf("write %t: %s", write, wait.Message)
	}
}
