package follow

import (
	"encoding/json"
	"errors"
	"testing"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	tektonfake "github.com/tektoncd/pipeline/pkg/client/clientset/versioned/fake"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	kubefake "k8s.io/client-go/kubernetes/fake"
	clienttesting "k8s.io/client-go/testing"
)

func TestStarted(t *testing.T) {
	const created, later = `"startedAt": "2026-08-01T12:00:00Z"`, `"startedAt": "2026-08-01T12:00:09Z"`
	const completed = `"startedAt": "2026-08-01T12:10:00Z"`
	for name, row := range map[string]struct {
		step     string
		pod      corev1.PodPhase
		ready    string
		taskGone bool
		want     bool
	}{
		"a waiting step":                  {step: `"waiting": {}`, pod: corev1.PodPending},
		"a running step":                  {step: `"running": {}`, want: true},
		"a timeout while the step waited": {step: `"terminated": {"reason": "TaskRunTimeout", ` + created + `}`},
		"the same on Tekton 1.20":         {step: `"terminated": {"reason": "TaskRunTimeout", ` + completed + `}`},
		"a step that started at the timeout": {
			step: `"imageID": "sha256:0", "terminated": {"reason": "TaskRunTimeout", ` + completed + `}`, want: true},
		"a timeout while the step ran":         {step: `"terminated": {"reason": "TaskRunTimeout", ` + later + `}`, want: true},
		"a timeout of a step that ran at once": {step: `"imageID": "sha256:0", "terminated": {"reason": "TaskRunTimeout", ` + created + `}`, want: true},
		"a step that failed at once":           {step: `"terminated": {"reason": "Error", ` + created + `}`, want: true},
		"a pod that Tekton has not seen run":   {step: `"waiting": {}`, pod: corev1.PodRunning, ready: "READY", want: true},
		"a pod that waits for Tekton":          {step: `"waiting": {}`, pod: corev1.PodRunning},
		"a deleted TaskRun":                    {taskGone: true, want: true},
	} {
		t.Run(name, func(t *testing.T) {
			run, task := &pipelinev1.PipelineRun{ObjectMeta: metav1.ObjectMeta{Name: "run"}}, &pipelinev1.TaskRun{}
			run.Status.ChildReferences = []pipelinev1.ChildStatusReference{{Name: "task"}}
			if err := json.Unmarshal([]byte(`{"metadata": {"name": "task", "creationTimestamp": "2026-08-01T12:00:00Z"},
				"status": {"completionTime": "2026-08-01T12:10:00Z",
					"conditions": [{"type": "Succeeded", "reason": "TaskRunTimeout"}], "steps": [{`+row.step+`}]}}`), task); err != nil {
				t.Fatal(err)
			}
			if row.taskGone {
				task.Name = "other"
			}
			pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Annotations: map[string]string{"tekton.dev/ready": row.ready}}, Status: corev1.PodStatus{Phase: row.pod}}
			if row.pod != "" {
				pod.Labels = map[string]string{"tekton.dev/pipelineRun": "run"}
			}
			got, err := Finder{Client: tektonfake.NewSimpleClientset(task)}.Started(t.Context(), kubefake.NewSimpleClientset(pod), run)
			if got != row.want || err != nil {
				t.Errorf("got %t, %v; want %t", got, err, row.want)
			}
		})
	}
}

// Tekton ends a run that has timed out before it looks at the pods, and then cancels the TaskRuns without looking.
func TestStartedAfterTektonWasAway(t *testing.T) {
	const (
		waiting   = `"status": {"conditions": [{"type": "Succeeded", "status": "Unknown"}], "steps": [{"waiting": {}}]}`
		cancelled = `"spec": {"status": "TaskRunCancelled"}, "status": {"conditions": [{"type": "Succeeded", "status": "False"}]}`
		timedOut  = `"status": {"conditions": [{"type": "Succeeded", "status": "False", "reason": "TaskRunTimeout"}]}`
		failed    = `"phase": "Failed", "containerStatuses": `
		ran       = `"state": {"terminated": {"startedAt": "2026-08-01T12:00:09Z"}}`
		unknown   = `{"terminated": {"reason": "ContainerStatusUnknown"}}`
	)
	for name, row := range map[string]struct {
		task, pod, ready string
		forbidden, want  bool
	}{
		"a step that failed":             {task: waiting, ready: "READY", pod: failed + `[{"name": "step-a", ` + ran + `}]`, want: true},
		"a step that still runs":         {task: cancelled, ready: "READY", pod: `"phase": "Running"`, want: true},
		"a step that succeeded":          {task: cancelled, ready: "READY", pod: `"phase": "Succeeded"`, want: true},
		"a step whose container is gone": {task: cancelled, ready: "READY", pod: failed + `[{"name": "step-a", "state": ` + unknown + `, "lastState": ` + unknown + `}]`, want: true},
		"the first of two steps":         {task: waiting, ready: "READY", pod: `"phase": "Pending", "containerStatuses": [{"name": "step-a", "state": {"running": {}}}]`, want: true},
		"a step that waited for Tekton":  {task: cancelled, pod: failed + `[{"name": "step-a", ` + ran + `}]`},
		"a pod deleted during its pull":  {task: cancelled, ready: "READY", pod: failed + `[{"name": "step-a", "state": ` + unknown + `}]`},
		"a pod that the kubelet refused": {task: waiting, ready: "READY", pod: failed + `[]`},
		"only an injected sidecar":       {task: cancelled, ready: "READY", pod: failed + `[{"name": "proxy", ` + ran + `}]`},
		"a role that cannot list pods":   {task: cancelled, forbidden: true},
		"a pod that Tekton has seen":     {task: timedOut},
	} {
		t.Run(name, func(t *testing.T) {
			run, task, pod := &pipelinev1.PipelineRun{ObjectMeta: metav1.ObjectMeta{Name: "run"}}, &pipelinev1.TaskRun{}, &corev1.Pod{}
			run.Status.ChildReferences = []pipelinev1.ChildStatusReference{{Name: "task"}}
			run.Status.MarkFailed(pipelinev1.PipelineRunReasonTimedOut.String(), "")
			if err := errors.Join(json.Unmarshal([]byte(`{"metadata": {"name": "task"}, `+row.task+`}`), task), json.Unmarshal([]byte(`{"metadata": {
				"labels": {"tekton.dev/pipelineRun": "run"}, "annotations": {"tekton.dev/ready": "`+row.ready+`"}}, "status": {`+row.pod+`}}`), pod)); err != nil {
				t.Fatal(err)
			}
			kube := kubefake.NewSimpleClientset(pod)
			kube.PrependReactor("list", "pods", func(clienttesting.Action) (bool, runtime.Object, error) {
				return row.forbidden, nil, apierrors.NewForbidden(corev1.Resource("pods"), "", errors.New("no rule"))
			})
			got, err := Finder{Client: tektonfake.NewSimpleClientset(task)}.Started(t.Context(), kube, run)
			if got != row.want || err != nil || (row.task == timedOut && len(kube.Actions()) > 0) {
				t.Errorf("got %t, %v after %d requests; want %t", got, err, len(kube.Actions()), row.want)
			}
		})
	}
}
