package plan

import (
	"math/rand/v2"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func bundleFailure(reason v1alpha1.Reason, code int32, message string) v1alpha1.FailureStatus {
	return v1alpha1.FailureStatus{Reason: string(reason), ExitCode: code, Message: message}
}

func TestWhichBundlesAreRetried(t *testing.T) {
	for name, row := range map[string]struct {
		failure     v1alpha1.FailureStatus
		outOfMemory string
		want        bool
	}{
		"the mirror is down":               {bundleFailure(v1alpha1.ReasonRunFailed, 11, "503"), "", true},
		"a step timed out":                 {bundleFailure(v1alpha1.ReasonRunFailed, 12, ""), "", true},
		"Tekton ended a task":              {bundleFailure(v1alpha1.ReasonRunFailed, 1, ""), "", true},
		"the run timed out":                {bundleFailure(v1alpha1.ReasonProvisioningTimeout, 0, ""), "", true},
		"its pods were evicted":            {bundleFailure(v1alpha1.ReasonRunLost, 137, ""), "", true},
		"an outage follows a kill":         {bundleFailure(v1alpha1.ReasonRunFailed, 11, "503"), "run-0", true},
		"a second kill for memory":         {bundleFailure(v1alpha1.ReasonRunFailed, 137, "step fetch was OOMKilled"), "run-0", false},
		"a 404 or a wrong checksum":        {bundleFailure(v1alpha1.ReasonRunFailed, 10, ""), "", false},
		"the run left something else":      {bundleFailure(v1alpha1.ReasonHandoffInvalid, 0, ""), "", false},
		"another object has its name":      {bundleFailure(v1alpha1.ReasonForeignObject, 0, ""), "", false},
		"a Ready bundle has lost its disk": {bundleFailure(v1alpha1.ReasonBundleLost, 0, ""), "", false},
	} {
		b := bundle()
		b.MarkFailed(row.failure, "")
		b.Status.OutOfMemoryRun = row.outOfMemory
		if _, got := BundleRetry(b, time.Time{}); got != row.want {
			t.Errorf("%s: retried is %t", name, got)
		}
	}
}

// Each failure counts once however often it is reconciled, and the delay doubles up to its limit.
// A clock that was ahead postpones no attempt for long.
func TestBundleRetryProperties(t *testing.T) {
	for seed := range uint64(200) {
		random := rand.New(rand.NewPCG(seed, 0))
		b, now, delay := bundle(), time.Unix(1e9, 0), time.Minute
		for count := range random.Int32N(80) {
			failure, ahead := bundleFailure(v1alpha1.ReasonRunFailed, 11, ""), random.IntN(10) == 0
			if failure.Time = metav1.NewTime(now); ahead {
				failure.Time = metav1.NewTime(now.AddDate(1, 0, 0))
			}
			b.MarkFailed(failure, "")
			b.Status.NextAttemptTime = nil
			first, _ := BundleRetry(b, now)
			if wait := first.At.Sub(now); first.Failures != count+1 || wait > time.Hour || (!ahead && wait != delay) {
				t.Fatalf("seed %d, failure %d: %+v at %s, want a delay of %s", seed, count+1, first, now, delay)
			}
			b.Status.ConsecutiveFailures, b.Status.NextAttemptTime = first.Failures, ptrTime(first.At)
			for range 3 {
				now = now.Add(time.Duration(random.IntN(5000)) * time.Second)
				if again, retried := BundleRetry(b, now); !retried || again != first {
					t.Fatalf("seed %d: %+v became %+v", seed, first, again)
				}
			}
			delay = min(2*delay, time.Hour)
		}
	}
}

// Otherwise each retry would restart the wait of the pools that have other settings.
func TestARetryDoesNotEndAStall(t *testing.T) {
	b := bundle()
	b.MarkFailed(bundleFailure(v1alpha1.ReasonRunFailed, 11, ""), "")
	TrackBundleStall(b)
	b.Status.ConsecutiveFailures = 1
	b.MarkRun(v1alpha1.RunStatus{})
	b.MarkWaiting(v1alpha1.ReasonBundlePreparing, "")
	for _, progress := range []string{"", "1 GiB"} {
		b.Status.Progress = progress
		TrackBundleStall(b)
		if got := meta.IsStatusConditionFalse(b.Status.Conditions, v1alpha1.ConditionProgressing); got != (progress == "") {
			t.Errorf("with progress %q, stalled is %t", progress, got)
		}
	}
}
