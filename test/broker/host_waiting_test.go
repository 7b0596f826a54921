package broker_test

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

func (w *hostWorld) standalone(name string, hosts int32) {
	w.t.Helper()
	w.wrote(w.instances.Create(w.t.Context(), &v1alpha1.ClusterInstance{ObjectMeta: metav1.ObjectMeta{Name: name},
		Spec: v1alpha1.ClusterInstanceSpec{Type: v1alpha1.TypeHost, Template: broker.HostPool(1, hosts).Template}}, metav1.CreateOptions{}))
}

func TestWaitersNameTheConsumerForWhichHostsAreWithheld(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningHosts(t, nil)
		w.inventory(hostA, hostB)
		w.hostPool(2, 1)
		w.lease("first", nil)
		w.bound("first")
		w.standalone("large", 2)
		w.instanceCondition("large", v1alpha1.ConditionReady, v1alpha1.ReasonWaitingForHosts, "in use by ClusterInstance "+firstInstance)

		time.Sleep(11 * time.Minute)
		w.lease("second", nil)
		w.reason("second", v1alpha1.ReasonWaitingForHosts, "withheld for ClusterInstance large")

		time.Sleep(time.Hour) // the first lease no longer counts as ending soon
		w.bound("second")
		w.must(w.instances.Delete(t.Context(), "large", metav1.DeleteOptions{}))
	})
}

func TestWrongHostSelectorKeepsTheSpares(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		strategy v1alpha1.UpdateStrategy
		matches  bool
		cause    string
	}{
		"no host matches":           {v1alpha1.UpdateOnReplenish, false, "too few hosts"},
		"no host matches, Recreate": {v1alpha1.UpdateRecreate, false, "too few hosts"},
		"the host is in use":        {v1alpha1.UpdateOnReplenish, true, "are in use"},
	} {
		runInMemory(t, name, func(t *testing.T) {
			w := runningHosts(t, nil)
			w.inventory(hostA)
			w.standalone("other", 1)
			w.inUse(hostA)
			w.list(hostA, hostB)
			w.pool(func(s *v1alpha1.ClusterPoolSpec) {
				*s = broker.HostPool(1, 1)
				s.WarmSpares, s.UpdateStrategy = 1, tt.strategy
			})
			w.available(1)
			spare, value := w.slot(0), "typo"
			if tt.matches {
				value = w.inUse(hostA).Labels[guestcluster.GroupName+"/hostname"]
			}
			w.wrote(w.pools.Patch(t.Context(), poolName, types.MergePatchType, []byte(
				`{"spec":{"template":{"host":{"controlPlane":{"hostSelector":{"matchLabels":{"`+guestcluster.GroupName+`/hostname":"`+value+`"}}}}}}}`), metav1.PatchOptions{}))
			w.poolCondition(v1alpha1.ConditionAllInstancesCurrent, v1alpha1.ReasonStaleInstances, tt.cause)
			w.lease("job", nil)
			if tt.strategy == v1alpha1.UpdateRecreate { // it leases no outdated spare
				w.reason("job", v1alpha1.ReasonWaitingForHosts)
				w.wrote(w.pools.Patch(t.Context(), poolName, types.MergePatchType, []byte(`{"spec":{"template":{"host":{"controlPlane":null}}}}`), metav1.PatchOptions{}))
			}
			if _, i := w.bound("job"); i.UID != spare.UID {
				t.Error("the spare was replaced")
			}
			w.must(w.instances.Delete(t.Context(), "other", metav1.DeleteOptions{}))
		})
	}
}

func TestSpareThatLostAControlPlaneIsNotLeased(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningHosts(t, nil)
		w.inventory(controlPlanes...)
		w.pool(func(s *v1alpha1.ClusterPoolSpec) {
			*s = broker.PivotPool(3)
			s.Template.Host.Bootstrap, s.WarmSpares = nil, 1
		})
		w.available(1)
		spare, lost := w.slot(0), w.inUse(controlPlanes[0])
		degrade := func() {
			w.guests.Silence(controlPlanes[0], true)
			w.instanceCondition(spare.Name, v1alpha1.ConditionReady, v1alpha1.ReasonControlPlaneUnavailable, lost.Name)
			w.available(0)
		}
		degrade()
		w.guests.Silence(controlPlanes[0], false)
		w.available(1)

		degrade()
		w.lease("job", nil)
		w.phase("job", v1alpha1.LeasePending)
		time.Sleep(9 * time.Minute)
		w.destroyed(spare)
		w.guests.Silence(controlPlanes[0], false)
		_, leased := w.bound("job")

		w.guests.Silence(controlPlanes[0], true)
		time.Sleep(11 * time.Minute)
		if i := w.hostStatus(v1alpha1.HostStageComplete, lost.Name); i.UID != leased.UID || !i.IsReady() {
			t.Errorf("the leased instance has the conditions %v", i.Status.Conditions)
		}
	})
}
