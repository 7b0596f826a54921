package follow

import (
	"encoding/json"
	"testing"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	tektonfake "github.com/tektoncd/pipeline/pkg/client/clientset/versioned/fake"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	kubefake "k8s.io/client-go/kubernetes/fake"
)

func TestStarted(t *testing.T) {
	const created, later = `"startedAt": "2026-08-01T12:00:00Z"`, `"startedAt": "2026-08-01T12:00:09Z"`
	for name, row := range map[string]struct {
		step     string
		pod      corev1.PodPhase
		ready    string
		taskGone bool
		want     bool
	}{
		"a waiting step":                       {step: `"waiting": {}`, pod: corev1.PodPending},
		"a running step":                       {step: `"running": {}`, want: true},
		"a timeout while the step waited":      {step: `"terminated": {"reason": "TaskRunTimeout", ` + created + `}`},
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
				"status": {"conditions": [{"type": "Succeeded", "reason": "TaskRunTimeout"}], "steps": [{`+row.step+`}]}}`), task); err != nil {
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
