package acquire

import (
	"flag"
	"net/http"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/fakeapi"
	"opdev.io/guestcluster/pkg/steps/step"
)

const taskRunPath = "/apis/tekton.dev/v1/namespaces/ci/taskruns/build-1-acquire"

// newAttempt is a step in the pod "this" of a pipeline task.
func newAttempt(t *testing.T) *bench {
	b := newBench(t)
	options, flags := b.step.Options, flag.NewFlagSet("acquire", flag.ContinueOnError)
	b.step.Bind(flags)
	b.step.Options = options
	if err := flags.Parse([]string{"--pipeline-task=acquire", "--task-run=build-1-acquire", "--pod=this"}); err != nil {
		t.Fatal(err)
	}
	if err := b.step.connect(b.api.Config()); err != nil {
		t.Fatal(err)
	}
	return b
}

func TestSignalKeepsAWaitingLeaseForARetry(t *testing.T) {
	const unreadable, absent = "unreadable", "absent"
	for name, tc := range map[string]struct {
		taskRun string
		kept    bool
	}{
		"a retry is left":                       {"{spec: {retries: 2}, status: {retriesStatus: [{podName: first}]}}", true},
		"a timeout has begun the last retry":    {"{spec: {retries: 1}, status: {retriesStatus: [{podName: this}]}}", true},
		"an older role cannot read the TaskRun": {unreadable, true},
		"there are no retries":                  {"{spec: {}}", false},
		"the retries are used up":               {"{spec: {retries: 1}, status: {retriesStatus: [{podName: first}]}}", false},
		"the TaskRun is cancelled":              {"{spec: {retries: 2, status: TaskRunCancelled}}", false},
		"the TaskRun has ended":                 {"{spec: {retries: 1}, status: {completionTime: '2030-01-01T00:00:00Z', retriesStatus: [{podName: this}]}}", false},
		"the TaskRun is being deleted":          {"{metadata: {deletionTimestamp: '2030-01-01T00:00:00Z'}, spec: {retries: 2}}", false},
		"the TaskRun is gone":                   {absent, false},
	} {
		t.Run(name, func(t *testing.T) {
			b := newAttempt(t)
			switch tc.taskRun {
			case absent:
			case unreadable:
				b.forbidTaskRuns()
			default:
				b.api.Put(taskRunPath, fakeapi.Object{})
				b.api.Merge(taskRunPath, tc.taskRun)
			}
			b.existing(waits(v1alpha1.ReasonAtCapacity, "no slot", 1))
			b.start()
			b.prints("AtCapacity")
			b.stop()
			b.ends(step.ExitInterrupted, "signal; lease run-"+runUID+" waited for: AtCapacity: no slot")
			if kept := b.lease() != nil; kept != tc.kept {
				t.Errorf("the lease is kept: %t, want %t\n%s", kept, tc.kept, b.out)
			}
		})
	}
}

func (b *bench) forbidTaskRuns() {
	b.api.Fault(func(r *http.Request) int {
		if strings.Contains(r.URL.Path, "/taskruns/") {
			return http.StatusForbidden
		}
		return 0
	})
}

// No run's end would release its cluster.
func TestSignalRemovesALeaseWithoutAHolderInDoubt(t *testing.T) {
	b := newAttempt(t)
	b.step.Holder.PipelineRun, b.step.Holder.PipelineRunUID, b.step.Holder.RunUID = "", "", runUID
	b.forbidTaskRuns()
	b.start()
	b.prints("created lease")
	b.stop()
	b.ends(step.ExitInterrupted, "signal")
	if b.lease() != nil {
		t.Error("the lease is still there")
	}
}

func TestRetryOfAFailedLease(t *testing.T) {
	for name, tc := range map[string]struct {
		reason  v1alpha1.Reason
		creator string
		// code is 0 if the lease is to be replaced.
		code int
		text string
	}{
		"a timeout is reported again":      {v1alpha1.ReasonAcquireTimeout, "acquire", step.ExitTimeout, "AcquireTimeout: the cause"},
		"a deadlock is reported again":     {v1alpha1.ReasonDeadlock, "acquire", step.ExitInfra, "Deadlock: the cause; run the Pipeline again"},
		"a lost instance is replaced":      {reason: v1alpha1.ReasonInstanceLost, creator: "acquire"},
		"another task has its own timeout": {reason: v1alpha1.ReasonAcquireTimeout, creator: "earlier"},
	} {
		t.Run(name, func(t *testing.T) {
			b := newAttempt(t)
			b.step.AcquireTimeout, b.step.Grace = 5*time.Second, 0
			b.existing(func(l *v1alpha1.ClusterLease) {
				l.Annotations[guestcluster.PipelineTaskAnnotation] = tc.creator
				ended(tc.reason, "the cause")(l)
			})
			b.start()
			if tc.code == 0 {
				b.prints("created lease")
				b.update(bind)
			}
			b.ends(tc.code, tc.text)
		})
	}
}

// Without a controller, nothing ends the lease or finishes its deletion.
func TestRetryWaitsOnlyForTheRestOfTheTimeout(t *testing.T) {
	b := newAttempt(t)
	b.step.Grace = 100 * time.Millisecond
	b.existing(func(l *v1alpha1.ClusterLease) {
		l.CreationTimestamp = metav1.NewTime(time.Now().Add(-b.step.AcquireTimeout))
	})
	b.start()
	b.ends(step.ExitTimeout, "deadline")
}

// The controller refuses the holds of the run before it ends the lease.
func TestDeadlockIsWaitedForUntilTheLeaseEnds(t *testing.T) {
	b := newAttempt(t)
	b.start()
	b.update(waits(v1alpha1.ReasonDeadlock, "the cause", 0))
	b.prints("waiting: Deadlock")
	b.update(ended(v1alpha1.ReasonDeadlock, "the cause"))
	b.ends(step.ExitInfra, "Deadlock: the cause")
}
