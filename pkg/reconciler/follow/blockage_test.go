package follow

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	tektonfake "github.com/tektoncd/pipeline/pkg/client/clientset/versioned/fake"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	kubefake "k8s.io/client-go/kubernetes/fake"
	clienttesting "k8s.io/client-go/testing"
)

func TestBlockage(t *testing.T) {
	now := time.Date(2026, 8, 1, 12, 0, 0, 0, time.UTC)
	const (
		recent        = `"metadata": {"creationTimestamp": "2026-08-01T11:59:58Z"}, `
		unschedulable = `"status": {"conditions": [{"type": "PodScheduled", "status": "False", "message": "Insufficient cpu"}]}`
		mount         = `"involvedObject": {"uid": "pod"}, "reason": "FailedMount", "message": "no such Secret"`
		step          = `"involvedObject": {"name": "pod"}, "reason": "StepRequestRefused", "message": "failed calling webhook"`
		hanging       = `[{"name": "mesh", "state": {"running": {"startedAt": "2026-08-01T11:58:00Z"}}}]`
		initializing  = `"status": {"conditions": [{"type": "Initialized", "status": "False"}], "initContainerStatuses": `
		sidecar       = `"status": {"phase": "Running", "containerStatuses": ` + hanging + `}`
		claim         = `"spec": {"volumes": [{"persistentVolumeClaim": {"claimName": "source"}}]}, `
		ofClaim       = `"involvedObject": {"kind": "PersistentVolumeClaim", "name": "source"}, "type": "Normal", "message": "why", "reason": `
		assisted      = `"metadata": {"annotations": {"pipeline.tekton.dev/affinity-assistant": "assistant"}}, `
		failedCreate  = `"involvedObject": {"name": "assistant"}, "reason": "FailedCreate", "message": "minimum cpu"`
		creation      = `"involvedObject": {"uid": "run"}, "reason": "TaskRunsCreationFailed", "message": `
	)
	for name, row := range map[string]struct{ pod, otherPod, event, want string }{
		"a running task":       {},
		"no node fits":         {pod: unschedulable, want: "task boot of PipelineRun run: its pod cannot be scheduled: Insufficient cpu"},
		"a new pod":            {pod: recent + unschedulable},
		"an init image":        {pod: `"status": {"initContainerStatuses": [{"state": {"waiting": {"message": "no such image"}}}]}`, want: "no such image"},
		"a native sidecar":     {pod: initializing + hanging + `}`, want: "its pod waits for init container mesh"},
		"a new init container": {pod: initializing + strings.Replace(hanging, "58:00", "59:50", 1) + `}`},
		"an unready sidecar":   {pod: sidecar, want: "its pod waits for container mesh"},
		"a started step":       {pod: `"metadata": {"annotations": {"tekton.dev/ready": "READY"}}, ` + sidecar},
		"a failed mount":       {pod: `"spec": {"nodeName": "n"}`, event: mount, want: "no such Secret"},
		"a later mount":        {pod: `"spec": {"nodeName": "n"}, "status": {"conditions": [{"type": "PodReadyToStartContainers", "status": "True"}]}`, event: mount},
		"a denied step":        {event: recent + step, want: "failed calling webhook"},
		"an old denial":        {event: step},
		"a denied TaskRun":     {event: creation + `"[\"run-boot-2\"]: exceeded quota"`, want: "exceeded quota"},
		"a later TaskRun":      {event: creation + `"[\"run-boot\"]: exceeded quota"`},
		"no storage": {pod: `"spec": {"volumes": [{"persistentVolumeClaim": {"claimName": "golden"}}]}`,
			event: `"involvedObject": {"kind": "PersistentVolumeClaim", "name": "golden"}, "type": "Warning", "message": "no space"`, want: "golden is not bound: no space"},
		"a refused assistant": {pod: assisted + unschedulable, event: failedCreate,
			want: "its pod cannot be scheduled without Tekton's affinity assistant: minimum cpu"},
		"another run's assistant": {pod: unschedulable, event: failedCreate, want: "Insufficient cpu"},
		"an assistant that was admitted later": {
			pod: assisted + unschedulable, otherPod: "assistant-0", event: failedCreate, want: "Insufficient cpu"},
		"no default class":    {pod: claim + unschedulable, event: ofClaim + `"FailedBinding"`, want: "PersistentVolumeClaim source is not bound: why"},
		"no provisioner":      {pod: claim + `"status": {}`, event: ofClaim + `"ExternalProvisioning"`, want: "PersistentVolumeClaim source is not bound: why"},
		"a new claim":         {pod: recent + claim + `"status": {}`, event: ofClaim + `"ExternalProvisioning"`},
		"a provisioned claim": {pod: claim + unschedulable, event: ofClaim + `"ProvisioningSucceeded"`, want: "Insufficient cpu"},
	} {
		t.Run(name, func(t *testing.T) {
			run := &pipelinev1.PipelineRun{ObjectMeta: metav1.ObjectMeta{Name: "run", UID: "run"}}
			run.Status.ChildReferences = []pipelinev1.ChildStatusReference{{Name: "run-boot", PipelineTaskName: "boot"}}
			task := &pipelinev1.TaskRun{ObjectMeta: metav1.ObjectMeta{Name: "run-boot"}}
			task.Status.PodName = "pod"
			task.Status.MarkResourceOngoing("Pending", "")
			pod, event := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Name: "pod", UID: "pod"}, Status: corev1.PodStatus{Phase: corev1.PodPending}}, &corev1.Event{}
			if row.pod != "" {
				pod.Labels = map[string]string{"tekton.dev/pipelineRun": "run"}
			}
			if err := errors.Join(json.Unmarshal([]byte("{"+row.pod+"}"), pod), json.Unmarshal([]byte("{"+row.event+"}"), event)); err != nil {
				t.Fatal(err)
			}
			objects := []runtime.Object{pod, event}
			if row.otherPod != "" {
				objects = append(objects, &corev1.Pod{Name: row.otherPod, Labels: pod.Labels})
			}
			got, err := Finder{Client: tektonfake.NewSimpleClientset(task)}.Blockage(t.Context(), kubefake.NewSimpleClientset(objects...), run, now)
			if err != nil || !strings.Contains(got, row.want) || (got == "") != (row.want == "") {
				t.Errorf("got %q, %v; want %q", got, err, row.want)
			}
		})
	}
}

func TestRunsShareTheirWarnings(t *testing.T) {
	warning := &corev1.Event{ObjectMeta: metav1.ObjectMeta{Namespace: "a"}, InvolvedObject: corev1.ObjectReference{UID: "run"}, Reason: "TaskRunsCreationFailed", Message: "exceeded quota"}
	kube, finder := kubefake.NewSimpleClientset(warning), Finder{Warnings: NewWarnings()}
	for range 50 {
		for namespace, blocked := range map[string]bool{"a": true, "b": false} {
			run := &pipelinev1.PipelineRun{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, UID: "run"}}
			if cause, err := finder.Blockage(t.Context(), kube, run, time.Now()); err != nil || (cause != "") != blocked {
				t.Fatalf("namespace %s: %q, %v", namespace, cause, err)
			}
		}
	}
	lists := slices.DeleteFunc(kube.Actions(), func(a clienttesting.Action) bool { return !a.Matches("list", "events") })
	if len(lists) != 2 {
		t.Errorf("%d lists of Events for two namespaces", len(lists))
	}
}

func TestConcurrentRunsShareOneListOfWarnings(t *testing.T) {
	kube, warnings := kubefake.NewSimpleClientset(), NewWarnings()
	kube.PrependReactor("list", "events", func(clienttesting.Action) (bool, runtime.Object, error) {
		time.Sleep(50 * time.Millisecond)
		return false, nil, nil
	})
	var runs sync.WaitGroup
	for range 8 {
		runs.Go(func() { _, _ = warnings.list(t.Context(), kube, "a") })
	}
	runs.Wait()
	if len(kube.Actions()) != 1 {
		t.Errorf("%d lists of Events for one namespace", len(kube.Actions()))
	}
}
