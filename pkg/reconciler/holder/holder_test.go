package holder

import (
	"testing"
	"time"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"knative.dev/pkg/apis"
)

func TestFailed(t *testing.T) {
	for _, tc := range []struct {
		status       corev1.ConditionStatus
		reason       string
		spec         pipelinev1.PipelineRunSpecStatus
		deletedAfter time.Duration
		want         bool
	}{
		{status: "False", reason: "Failed", want: true},
		{status: "False", reason: "PipelineRunTimeout", want: true},
		{status: "False", reason: "CouldntGetTask", want: true},
		{status: "False", reason: "Failed", deletedAfter: time.Second, want: true},
		{status: "False", reason: "Failed", deletedAfter: -time.Second},
		{status: "False", reason: "Cancelled"},
		{status: "False", reason: "Failed", spec: "CancelledRunFinally"},
		{status: "False", reason: "Failed", spec: "StoppedRunFinally"},
		{status: "False", reason: "PipelineRunTimeout", spec: "Cancelled"},
		{status: "True", reason: "Completed"},
		{status: "Unknown", reason: "PipelineRunStopping"},
	} {
		run, now := &pipelinev1.PipelineRun{}, metav1.Now()
		run.Spec.Status, run.Status.CompletionTime = tc.spec, &now
		run.Status.SetCondition(&apis.Condition{Type: apis.ConditionSucceeded, Status: tc.status, Reason: tc.reason})
		if tc.deletedAfter != 0 {
			run.DeletionTimestamp = &metav1.Time{Time: now.Add(tc.deletedAfter)}
		}
		if cached, err := trim(run); err != nil || Failed(cached.(*pipelinev1.PipelineRun)) != tc.want {
			t.Errorf("wrong outcome for %+v: %v", tc, err)
		}
	}
}
