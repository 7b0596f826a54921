package status

import (
	"regexp"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestAFailedAttemptShowsAtOnce(t *testing.T) {
	const retrying = "Retrying: instance p-0 failed and will be retried: RunFailed: no disk"
	for name, tt := range map[string]struct {
		failures int32
		capacity v1alpha1.Reason
		want     string
	}{
		"no failure":              {0, v1alpha1.ReasonAtCapacity, ""},
		"one failure":             {1, v1alpha1.ReasonAtCapacity, retrying},
		"a failure and no budget": {1, v1alpha1.ReasonWaitingForBudget, retrying + "; WaitingForBudget: full"},
		"too small a budget":      {0, v1alpha1.ReasonBudgetTooSmall, "BudgetTooSmall: full"},
	} {
		pool := &v1alpha1.ClusterPool{}
		pool.Status.ConsecutiveFailures = tt.failures
		pool.Status.LastFailure = &v1alpha1.FailureStatus{Instance: "p-0", Reason: "RunFailed", Message: "no disk"}
		pool.MarkCapacity(v1alpha1.Verdict{Reason: tt.capacity, Message: "full"})
		pool.MarkReady()
		got := poolRow(pool).Problem
		if got != tt.want {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
	}
}

func TestTheQueueDoesNotRelyOnOldPositions(t *testing.T) {
	now := time.Date(2027, 1, 1, 12, 0, 0, 0, time.UTC)
	waiting := func(name string, priority, position int32, waited, recorded time.Duration) *v1alpha1.ClusterLease {
		l := &v1alpha1.ClusterLease{}
		l.Namespace, l.Name, l.CreationTimestamp = "ci", name, metav1.NewTime(now.Add(-waited))
		l.MarkLimits(nil, 0, priority)
		l.MarkWaiting(v1alpha1.ReasonAtCapacity, "", position, metav1.NewTime(now.Add(-recorded)))
		return l
	}
	leases := []*v1alpha1.ClusterLease{
		waiting("new", 0, 31, time.Second, time.Second),
		waiting("old", 0, 60, time.Hour, 12*time.Minute),
		waiting("urgent", 5, 1, time.Second, time.Second),
	}
	text := summarize(nil, leases, nil, nil).Text(Style{Namespace: "ci", Now: now})
	want := `\nurgent +\S+ +1 +1s .*\nold +\S+ +60 \(12m ago\) +60m .*\nnew +\S+ +31 +1s `
	if !regexp.MustCompile(want).MatchString(text) {
		t.Errorf("want a match of %s:\n%s", want, text)
	}
}
