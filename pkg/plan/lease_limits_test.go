package plan

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/lessee"
)

func TestAcquireTimeoutStatesItsCauseOnce(t *testing.T) {
	l := newLease()
	l.Spec.AcquireTimeout = span(time.Second)
	l.MarkWaiting(v1alpha1.ReasonAtCapacity, "position 2", 2, metav1.Time{})
	end := Lease(LeaseFacts{Lease: l}, l.CreationTimestamp.Add(time.Minute))
	l.MarkEnded(end.Reason, end.Message, metav1.Time{})
	if text := fmt.Sprint(lessee.Judge(l, "AtCapacity: position 3").Problem); strings.Count(text, "AtCapacity") != 1 {
		t.Error(text)
	}
}

func TestTTLOfABoundLeaseStaysBetweenGrantAndMaximum(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	hours := func() *v1alpha1.Duration { return span(time.Duration(1+random.IntN(9)) * time.Hour) }
	for range 200 {
		l, policy := newLease(boundFor(0)), &v1alpha1.LeasePolicy{DefaultTTL: hours(), MaxTTL: hours()}
		granted := EffectiveTTL(l, policy)
		l.MarkTTL(granted)
		if random.IntN(2) == 0 {
			l.Spec.TTL = hours()
		} else {
			policy.DefaultTTL = hours()
		}
		if got := EffectiveTTL(l, policy).Seconds(); got < granted.Seconds() || got > policy.MaxTTL.Seconds() {
			t.Fatalf("ttl %v, default %s after %s with maxTTL %s gives %.0fs", l.Spec.TTL, policy.DefaultTTL, granted, policy.MaxTTL, got)
		}
	}
}
