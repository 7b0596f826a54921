package broker_test

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

// staggeredSpares returns spares with one Node each, which are probed seven seconds apart.
func staggeredSpares(t *testing.T, maxSize, count int32) (w *world, spares []*v1alpha1.ClusterInstance) {
	w = running(t, nil)
	w.audit()
	w.guests.HaveNode.Store(true)
	w.pool(size(maxSize, 0))
	for n := range count {
		w.editPool(poolName, fmt.Sprintf(`{"spec": {"warmSpares": %d}}`, n+1))
		time.Sleep(7 * time.Second)
		spares = append(spares, w.slot(int(n)))
	}
	return w, spares
}

// survive requires that so many of the instances have neither failed nor been deleted.
func (w *world) survive(want int, instances ...*v1alpha1.ClusterInstance) {
	w.t.Helper()
	left := 0
	for _, i := range instances {
		now, err := w.instances.Get(w.t.Context(), i.Name, metav1.GetOptions{})
		exists := err == nil && now.UID == i.UID && now.DeletionTimestamp == nil
		if exists && !now.IsFailed() {
			left++
		}
	}
	if left != want {
		w.t.Fatalf("%d of %d instances are left, want %d", left, len(instances), want)
	}
}

func TestSparesSurviveTheEndOfAnOutage(t *testing.T) {
	t.Parallel()
	for _, fault := range []broker.GuestFault{broker.Unreachable, broker.Degraded} {
		for _, apart := range []time.Duration{0, 2 * time.Minute} {
			runInMemory(t, fmt.Sprint(fault, " ", apart), func(t *testing.T) {
				w, spares := staggeredSpares(t, 6, 6)
				for n, i := range spares {
					time.AfterFunc(20*time.Minute+time.Duration(n)*apart, w.guests.Break(broker.GuestHost(i), fault))
				}
				time.Sleep(32 * time.Minute)
				w.survive(6, spares...)
				w.available(6)
			})
		}
	}
}

func TestAnOutageOutlastsTheOtherClusters(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w, spares := staggeredSpares(t, 2, 2)
		w.lease(job, lasting(30*time.Minute))
		w.bound(job)
		w.guests.Break("", broker.Unreachable)
		w.tekton.Script(always(broker.Act{Hang: true}))
		time.Sleep(2 * time.Hour)
		w.survive(1, spares...)
	})
}

func TestARestartedControllerDestroysNothingForAnOldOutage(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w, spares := staggeredSpares(t, 2, 2)
		repair := w.guests.Break("", broker.Unreachable)
		time.Sleep(5 * time.Minute)
		w.set.Stop()
		repair()
		time.Sleep(30 * 24 * time.Hour)
		w.lease(job, nil)
		time.AfterFunc(10*time.Second, w.guests.Break("", broker.Unreachable))
		w.start()
		w.bound(job)
		w.survive(2, spares...)
		w.giveBack()
	})
}

func TestALeaseCostsOneSpareWhileAllHostsAreDown(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningHosts(t, nil)
		w.inventory(hostA, hostB, hostC)
		w.hostPool(4, 1)
		w.editPool(poolName, `{"spec": {"warmSpares": 3}}`)
		w.available(3)
		spares := []*v1alpha1.ClusterInstance{w.slot(0), w.slot(1), w.slot(2)}
		w.guests.Break("", broker.Unreachable)
		for _, address := range []string{hostA, hostB, hostC} {
			w.power(address, false)
		}
		time.Sleep(20 * time.Minute)
		w.lease(job, func(s *v1alpha1.ClusterLeaseSpec) { s.AcquireTimeout = duration(3 * time.Hour) })
		time.Sleep(150 * time.Minute)
		w.survive(2, spares...)
	})
}

func TestAHostThatFailsItsVerificationDoesNotProtectDegradedSpares(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningHosts(t, nil)
		w.guests.HaveNode.Store(true)
		w.inventory(hostA)
		w.hostPool(4, 1)
		w.lease("first", nil)
		w.bound("first")
		w.lab.Change(hostA, func(m *broker.Machine) { m.Leftover = "package tenant" })
		w.list(hostA, hostB, hostC)
		w.editPool(poolName, `{"spec": {"warmSpares": 2}}`)
		w.available(2)
		spares := []*v1alpha1.ClusterInstance{w.slot(1), w.slot(2)}
		for _, i := range spares {
			w.guests.Break(broker.GuestHost(i), broker.Degraded)
		}
		time.Sleep(15 * time.Minute)
		w.deleteLease("first")
		time.Sleep(time.Minute)
		w.lease(job, nil)
		time.Sleep(6 * time.Minute)
		w.bound(job)
		w.survive(1, spares...)
	})
}

func TestALeaseCostsTwoSparesIfEveryHostFailsItsVerification(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningHosts(t, nil)
		w.guests.HaveNode.Store(true)
		w.inventory(hostA, hostB, hostC)
		w.hostPool(4, 1)
		w.editPool(poolName, `{"spec": {"warmSpares": 3}}`)
		w.available(3)
		spares := []*v1alpha1.ClusterInstance{w.slot(0), w.slot(1), w.slot(2)}
		w.guests.Break("", broker.Degraded)
		for _, address := range []string{hostA, hostB, hostC} {
			w.lab.Change(address, func(m *broker.Machine) { m.Leftover = "package tenant" })
		}
		time.Sleep(15 * time.Minute)
		w.lease(job, nil)
		time.Sleep(20 * time.Minute)
		w.survive(1, spares...)
	})
}

func TestDegradedSparesOfABusyPoolAreHeld(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w, all := staggeredSpares(t, 4, 4)
		for _, name := range []string{"a", "b"} {
			w.lease(name, nil)
			w.bound(name)
		}
		time.AfterFunc(15*time.Minute, w.guests.Break("", broker.Degraded))
		time.Sleep(20 * time.Minute)
		w.survive(4, all...)
	})
}

func TestUnhealthySpareOfAPausedPoolStays(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w, spares := staggeredSpares(t, 1, 1)
		w.editPool(poolName, `{"spec": {"paused": true}}`)
		w.guests.Break("", broker.Degraded)
		time.Sleep(time.Hour)
		w.survive(1, spares...)
		w.available(0)
	})
}

// A spare that still reported the outage could be deleted for a lease's slot.
func TestASpareIsReadySoonAfterItsFirstAnswer(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w, _ := staggeredSpares(t, 3, 3)
		time.Sleep(3 * time.Minute)
		w.guests.Silence("", true)
		w.set.Stop()
		w.start()
		defer w.giveBack()
		time.Sleep(20*time.Minute + 30*time.Second)
		w.guests.Silence("", false)
		time.Sleep(70 * time.Second)
		for n := range 3 {
			if !w.slot(n).IsReady() {
				t.Errorf("spare %d is %s", n, readyText(w.slot(n)))
			}
		}
	})
}

func TestOneDegradedSpareMakesRoomForALease(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w, spares := staggeredSpares(t, 4, 2)
		w.tekton.Script(func(string, string) broker.Act {
			full := true
			for _, i := range spares {
				now, err := w.instances.Get(t.Context(), i.Name, metav1.GetOptions{})
				same := err == nil && now.UID == i.UID
				full = full && same && !now.IsFailed()
			}
			return broker.Act{Fail: full, ExitCode: 11, Message: "no room"}
		})
		for _, i := range spares {
			w.guests.Break(broker.GuestHost(i), broker.Degraded)
		}
		time.Sleep(2 * time.Hour)
		w.survive(2, spares...)
		w.lease(job, nil)
		time.Sleep(2 * time.Minute)
		w.bound(job)
		w.survive(1, spares...)
	})
}

func TestALeaseCostsOneDegradedSpareIfRoomDoesNotHelp(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w, spares := staggeredSpares(t, 5, 3)
		w.tekton.Script(always(broker.Act{Fail: true, ExitCode: 11, Message: "the registry is down"}))
		w.guests.Break("", broker.Degraded)
		time.Sleep(2 * time.Minute)
		w.lease(job, nil)
		time.Sleep(50 * time.Minute)
		w.survive(2, spares...)
	})
}

func TestPoolRecordsWhyASpareWasReplaced(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w, spares := staggeredSpares(t, 1, 1)
		w.guests.Break(broker.GuestHost(spares[0]), broker.Degraded)
		time.Sleep(15 * time.Minute)
		podWorld{w}.failure(v1alpha1.ReasonGuestDegraded, "Node worker is not Ready")
		w.warns("InstanceFailed", "Node worker is not Ready")
	})
}

func (w *world) freezeNodeLeases() {
	w.guests.Respond("/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases", http.StatusOK,
		`{"items": [{"spec": {"leaseDurationSeconds": 40, "renewTime": "2040-01-01T00:00:00.000000Z"}}]}`)
}

func TestSpareThatRefusesWritesIsWithheld(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w, spare := healthySpare(t)
		time.Sleep(2 * time.Minute)
		w.freezeNodeLeases()
		w.instanceCondition(spare.Name, v1alpha1.ConditionReady, v1alpha1.ReasonGuestDegraded, "no Node has renewed its Lease")
		w.lease(job, nil)
		w.set.Stop()
		w.start()
		time.Sleep(5 * time.Minute)
		w.phase(job, v1alpha1.LeasePending)

		// The Leases of its successor never advance, so they are not required to.
		w.deleteLease(job)
		time.Sleep(10 * time.Minute)
		w.survive(0, spare)
		successor := w.slot(0)
		time.Sleep(15 * time.Minute)
		w.survive(1, successor)
		w.available(1)
		w.giveBack()
	})
}

// A lease that was created while no controller ran counts as demand only a moment after the start.
func TestASurplusFromBeforeARestartDeletesNoSpare(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := auditedWorld(t)
		first := w.start()
		w.sizedPool(3, 3)
		w.available(3)
		spares := []*v1alpha1.ClusterInstance{w.slot(0), w.slot(1), w.slot(2)}
		w.editPool(poolName, `{"spec": {"warmSpares": 1}}`)
		time.Sleep(time.Minute)
		first.Stop()
		time.Sleep(time.Hour)
		w.lease(job, nil)
		w.start()
		w.bound(job)
		time.Sleep(time.Minute)
		w.survive(3, spares...)
		time.Sleep(2 * time.Minute)
		w.survive(2, spares...)
	})
}

func TestAStandaloneClusterOutlastsAPowerCut(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningHosts(t, nil)
		w.inventory(hostA)
		w.standalone("mine", 1)
		i := w.instanceCondition("mine", v1alpha1.ConditionReady, v1alpha1.ReasonInstanceReady)

		restorePower := w.guests.Break("", broker.Unreachable)
		time.Sleep(time.Hour)
		w.survive(1, i)
		w.instanceCondition("mine", v1alpha1.ConditionReady, v1alpha1.ReasonGuestAPIUnreachable)

		restorePower()
		time.Sleep(2 * time.Minute)
		w.instanceCondition("mine", v1alpha1.ConditionReady, v1alpha1.ReasonInstanceReady)
		w.counted(hostA, 1, 0)
		w.must(w.instances.Delete(t.Context(), "mine", metav1.DeleteOptions{}))
	})
}
