package kit

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	clocktesting "k8s.io/utils/clock/testing"
)

func TestRepairDoesNotWaitForAClockThatWasSetBack(t *testing.T) {
	now := time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)
	clock := clocktesting.NewFakePassiveClock(now)
	repairs, child := NewRepairs(clock), Child{Owner: &corev1.Pod{}, Kind: "Service", Name: "api"}
	for range freeRepairs {
		repairs.Count(t.Context(), child, "spec.type", false)
	}
	waits, _ := repairs.Backoff(child, "spec.type")
	if !waits {
		t.Fatal("a repeated repair has no backoff")
	}
	clock.SetTime(now.Add(-time.Hour))
	waits, _ = repairs.Backoff(child, "spec.type")
	if waits {
		t.Error("the repair waits until the clock has caught up")
	}
}
