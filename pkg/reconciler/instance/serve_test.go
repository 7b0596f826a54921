package instance

import (
	"errors"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	clocktesting "k8s.io/utils/clock/testing"

	"opdev.io/guestcluster/internal/base/health"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	listers "opdev.io/guestcluster/pkg/client/listers/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/probe"
)

// oneResult is a prober that knows one result, of one start of one machine.
type oneResult struct {
	noProbes
	of     types.UID
	result probe.Result
}

func (p oneResult) Result(_ types.NamespacedName, uid types.UID) (probe.Result, bool) {
	if uid != p.of {
		return probe.Result{}, false
	}
	return p.result, true
}

func TestServiceIsRepairedSoonerWhenTheGuestIsSilent(t *testing.T) {
	for name, row := range map[string]struct {
		err   error
		after time.Duration
		want  int
	}{
		"an answering guest's after three minutes": {nil, repairEvery - time.Second, 0},
		"a silent one's after half a minute":       {errors.New("refused"), repairSoon, 1},
	} {
		t.Run(name, func(t *testing.T) {
			i := provisioning()
			i.MarkProvisioned("")
			w := newWorld(t, []runtime.Object{i}, nil)
			clock := clocktesting.NewFakeClock(worldNow)
			w.clock, w.prober = clock, oneResult{of: i.UID, result: probe.Result{Err: row.err}}
			if err := w.repairSometimes(w.ctx, i); err != nil {
				t.Fatal(err)
			}
			w.kube.ClearActions()
			clock.Step(row.after)
			if err := w.repairSometimes(w.ctx, i); err != nil {
				t.Fatal(err)
			}
			if got := len(w.kube.Actions()); got != row.want {
				t.Errorf("looked %d times, want %d", got, row.want)
			}
		})
	}
}

// An answer of the last start of the machine does not make the next one Ready.
func TestAnswersOfAnotherStartDoNotCount(t *testing.T) {
	i := provisioning()
	i.Spec.Type = v1alpha1.TypeCRC
	i.MarkProvisioned("4.19.3")
	i.MarkMachine("old")
	machine, running, volume, claim := guest(i)
	w := newWorld(t, []runtime.Object{i}, []runtime.Object{machine, running, volume, claim})
	if err := w.kube.Tracker().Add(&corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{Namespace: "ci", Name: claim.GetName()}}); err != nil {
		t.Fatal(err)
	}
	w.prober = oneResult{of: probed(i), result: probe.Result{At: worldNow, Full: true}}
	next, err := w.tend(w.ctx, i)
	if err != nil {
		t.Fatal(err)
	}
	w.probe(i, next)
	if i.VMIUID() != running.GetUID() || i.Status.ReadyReason() != v1alpha1.ReasonGuestRestarted {
		t.Errorf("machine %s, Ready is %s", i.VMIUID(), i.Status.ReadyReason())
	}
	w.prober = oneResult{of: probed(i), result: probe.Result{At: worldNow, Full: true}}
	if next, err = w.tend(w.ctx, i); err != nil {
		t.Fatal(err)
	}
	w.probe(i, next)
	if !i.IsReady() {
		t.Errorf("Ready is %s", i.Status.ReadyReason())
	}
}

// missProbes lets an instance miss a probe every minute, for long enough that it can fail.
func missProbes(r *Reconciler, i *v1alpha1.ClusterInstance, guest plan.GuestPlan, result probe.Result) {
	for minute := range time.Duration(12) {
		result.At = worldNow.Add(minute * time.Minute)
		r.clock, r.prober = clocktesting.NewFakeClock(result.At), oneResult{of: probed(i), result: result}
		r.probe(i, guest)
	}
}

func TestAProbeThatWasNotSentFailsNoInstance(t *testing.T) {
	i := provisioning()
	i.MarkProvisioned("")
	w := newWorld(t, []runtime.Object{i}, nil)
	missProbes(w.Reconciler, i, plan.GuestPlan{}, probe.Result{Err: health.ErrNotProbed, Misses: 3})
	if i.IsFailed() {
		t.Errorf("it has failed: %+v", i.Status.Failure)
	}
}

// Storage that fails pauses all machines at once: replacing them would not help.
func TestPausedSparesAreHeldTogether(t *testing.T) {
	for step, want := range map[plan.GuestStep]bool{plan.GuestAils: false, plan.GuestDown: true, plan.GuestStart: true} {
		list := newIndexer()
		var spare *v1alpha1.ClusterInstance
		for n := range 2 {
			spare = provisioning()
			spare.Name, spare.Spec.Type = v1alpha1.InstanceName("p", int32(n)), v1alpha1.TypeCRC
			spare.Spec.PoolRef = &v1alpha1.OwnerPool{Name: "p", UID: "p"}
			spare.MarkProvisioned("4.19.3")
			spare.MarkReachable(metav1.NewTime(worldNow))
			spare.MarkUnreachable(v1alpha1.ReasonGuestPaused, "IO error")
			if err := list.Add(spare); err != nil {
				t.Fatal(err)
			}
		}
		w := newWorld(t, []runtime.Object{spare}, nil)
		pools := newIndexer()
		err := pools.Add(&v1alpha1.ClusterPool{ObjectMeta: metav1.ObjectMeta{Namespace: spare.Namespace, Name: "p", UID: "p"}})
		if err != nil {
			t.Fatal(err)
		}
		w.pools, w.instances = listers.NewClusterPoolLister(pools), listers.NewClusterInstanceLister(list)
		guest := plan.GuestPlan{Step: step, Reason: v1alpha1.ReasonGuestPaused}
		missProbes(w.Reconciler, spare, guest, probe.Result{Err: errors.New("refused"), Misses: 99})
		if spare.IsFailed() != want {
			t.Errorf("step %d: replaced is %t, want %t", step, spare.IsFailed(), want)
		}
	}
}

func TestOneMissedProbeDoesNotFailAnInstanceThatWaitsForAReset(t *testing.T) {
	for misses, want := range map[int]bool{1: false, 3: true} {
		i := provisioning()
		i.MarkProvisioned("v1.36.3")
		i.MarkUnreachable(v1alpha1.ReasonBootstrapHostResetting, "the Host is paused")
		w := newWorld(t, []runtime.Object{i}, nil)
		guest := plan.GuestPlan{Step: plan.GuestAils, Reason: v1alpha1.ReasonBootstrapHostResetting}
		missProbes(w.Reconciler, i, guest, probe.Result{Err: errors.New("refused"), Misses: misses})
		if i.IsFailed() != want {
			t.Errorf("after %d misses: failed is %t, want %t", misses, i.IsFailed(), want)
		}
	}
}
