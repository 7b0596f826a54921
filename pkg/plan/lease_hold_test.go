package plan

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestHoldDecisions(t *testing.T) {
	bound := boundFor(time.Hour)
	hold := func(l *v1alpha1.ClusterLease) { l.Spec.HoldOnFailure = span(2 * time.Hour) }
	failed := func(l *v1alpha1.ClusterLease) { l.Spec.HolderFailed = true }
	granted := func(l *v1alpha1.ClusterLease) {
		l.MarkHeld(metav1.NewTime(ago(time.Hour)), metav1.NewTime(ago(-time.Hour)), "")
	}
	for name, tc := range map[string]struct {
		facts LeaseFacts
		end   v1alpha1.Reason
	}{
		"success":        {LeaseFacts{Lease: newLease(withHolder, hold, bound), Holder: HolderDone, Instance: InstanceOurs}, v1alpha1.ReasonHolderDone},
		"never bound":    {LeaseFacts{Lease: newLease(withHolder, hold, names), Holder: HolderFailed, Instance: InstanceOurs}, v1alpha1.ReasonHolderDone},
		"no hold wanted": {LeaseFacts{Lease: newLease(bound, failed), Instance: InstanceOurs}, v1alpha1.ReasonHolderFailed},
		"release":        {LeaseFacts{Lease: newLease(hold, bound, granted, released), Instance: InstanceOurs}, v1alpha1.ReasonReleased},
		"lost instance":  {LeaseFacts{Lease: newLease(hold, bound, granted), Instance: InstanceLost}, v1alpha1.ReasonInstanceLost},
		"unknown pool":   {LeaseFacts{Lease: newLease(hold, bound, granted), Instance: InstanceOurs}, ""},
		"maxTTL is over": {LeaseFacts{Lease: newLease(hold, bound, failed), Instance: InstanceOurs, Policy: &v1alpha1.LeasePolicy{MaxTTL: span(time.Hour)}}, v1alpha1.ReasonHoldRefused},
	} {
		if got := Lease(tc.facts, ago(0)); got.Reason != tc.end || (got.Step == LeaseEnd) != (tc.end != "") {
			t.Errorf("%s: %+v, want reason %q", name, got, tc.end)
		}
	}
}

func TestHoldLastsAsRequestedWithinThePoolsLimits(t *testing.T) {
	for seed := range uint64(300) {
		random := rand.New(rand.NewPCG(seed, 0))
		minutes := func() time.Duration { return time.Duration(2+random.IntN(600)) * time.Minute }
		wanted, maxHold, maxTTL := minutes(), minutes(), minutes()
		l := newLease(withHolder, ttl(minutes()), boundFor(time.Minute))
		f := LeaseFacts{Lease: l, Holder: HolderFailed, Instance: InstanceOurs, Policy: &v1alpha1.LeasePolicy{MaxHold: span(maxHold), MaxTTL: span(maxTTL)}}
		for _, step := range []LeaseStep{LeaseRequestHold, LeaseRetime} {
			l.Spec.HoldOnFailure = span(wanted)
			l.Generation++
			p := Lease(f, ago(0))
			l.MarkHeld(p.Term.Since, p.Term.Until, p.Term.Limit)
			f.Holder, f.HeartbeatLost = HolderGone, true
			term := min(wanted, maxHold, maxTTL-time.Minute)
			before, after := Lease(f, ago(time.Second-term)), Lease(f, ago(-term))
			if p.Step != step || before.Step != LeaseKeep || before.LookAgain != time.Second || after.Reason != v1alpha1.ReasonHoldExpired {
				t.Fatalf("seed %d: for a term of %s: %+v, then %+v, then %+v", seed, term, p, before, after)
			}
			if message := l.Status.BoundMessage(); strings.Contains(message, "capped") != (term < wanted) {
				t.Fatalf("seed %d: %s of %s: %s", seed, term, wanted, message)
			}
			wanted += minutes()
		}
	}
}

func TestHeartbeatIsLostOnlyAfterTheHolderDies(t *testing.T) {
	const interval, timeout = 30, 300
	for seed := range uint64(300) {
		random, l := rand.New(rand.NewPCG(seed, 0)), newLease()
		l.Spec.HeartbeatTimeout = span(timeout * time.Second)
		down := random.IntN(600)
		up := down + random.IntN(1200)
		death := up + interval + random.IntN(600)
		restart, renewed := random.IntN(death), 0
		beat, lost := Heartbeat{}.Observe(l, ago(0)), false
		for second := 0; !lost; second++ {
			now, live := ago(-time.Duration(second)*time.Second), l
			if second >= down && second < up {
				live = nil
			}
			if second == restart {
				beat, renewed = Heartbeat{}.Observe(l, now), second
			}
			if live != nil && second < death && second%interval == 0 {
				l.Spec.RenewTime = &metav1.Time{Time: time.Unix(random.Int64N(1<<33), 0)} // any clock
				beat, renewed = beat.Observe(l, now), second
			}
			if beat.UntilRead(l, now) <= 0 {
				beat, lost = beat.AfterRead(live, now)
			}
			if lost != (second >= death && second == renewed+timeout) {
				t.Fatalf("seed %d: lost is %t at %d s; outage %d-%d, renewed %d, death %d", seed, lost, second, down, up, renewed, death)
			}
		}
	}
}

func TestTimeoutKeepsTheCauseOfATerminatingPool(t *testing.T) {
	l := newLease(acquireTimeout(time.Second))
	l.MarkWaiting(v1alpha1.ReasonPoolNotFound, "use another pool", 0, metav1.Time{})
	for terminating, want := range map[bool]string{true: "use another pool", false: "the pool exists now"} {
		if got := Lease(LeaseFacts{Lease: l, Policy: &v1alpha1.LeasePolicy{}, PoolTerminating: terminating}, ago(0)); !strings.Contains(got.Message, want) {
			t.Errorf("terminating %t: %s", terminating, got.Message)
		}
	}
}
