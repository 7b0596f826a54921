package broker

import (
	"context"
	"time"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/wait"
	"knative.dev/pkg/apis"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/runs"
)

// FixUpTask is the pipeline task that Act.FixUp ends.
const FixUpTask = "personalise"

// fixUp boots the VM and ends the fix-up. After a success it waits for the Route, as publish-kubeconfig does.
// Upstream: tektoncd/pipeline, pkg/reconciler/pipelinerun/resources/pipelinerunstate.go, GetChildReferences.
func (p *Provisioner) fixUp(ctx context.Context, run *pipelinev1.PipelineRun, result corev1.ConditionStatus) error {
	if result == "" {
		return nil
	}
	name := param(run, runs.ParamService)
	if _, err := p.makeMachine(ctx, run.Namespace, name); err != nil {
		return err
	}
	taskRuns := p.server.Tekton.TektonV1().TaskRuns(run.Namespace)
	taskRun, err := taskRuns.Create(ctx, &pipelinev1.TaskRun{
		ObjectMeta: metav1.ObjectMeta{Name: run.Name + "-" + FixUpTask, OwnerReferences: []metav1.OwnerReference{*metav1.NewControllerRef(run, run.GetGroupVersionKind())}},
		Spec:       pipelinev1.TaskRunSpec{TaskRef: &pipelinev1.TaskRef{Name: FixUpTask}},
	}, metav1.CreateOptions{})
	if err != nil {
		return err
	}
	for _, status := range []corev1.ConditionStatus{corev1.ConditionUnknown, result} {
		taskRun.Status.SetCondition(&apis.Condition{Type: apis.ConditionSucceeded, Status: status})
		if taskRun, err = taskRuns.UpdateStatus(ctx, taskRun, metav1.UpdateOptions{}); err != nil {
			return err
		}
		err = p.set(ctx, run, corev1.ConditionUnknown, pipelinev1.PipelineRunReasonRunning.String(), "fix-up: "+string(status), func(s *pipelinev1.PipelineRunStatus) {
			s.ChildReferences = []pipelinev1.ChildStatusReference{{
				TypeMeta: runtime.TypeMeta{APIVersion: "tekton.dev/v1", Kind: "TaskRun"}, Name: taskRun.Name, PipelineTaskName: FixUpTask}}
		})
		if err != nil {
			return err
		}
		time.Sleep(500 * time.Millisecond) // time for a controller to open the guest too early
	}
	routes := p.server.Dynamic.Resource(schema.GroupVersionResource{Group: "route.openshift.io", Version: "v1", Resource: "routes"}).Namespace(run.Namespace)
	return wait.PollUntilContextCancel(ctx, reconnect, true, func(ctx context.Context) (bool, error) {
		if isService(param(run, runs.ParamAPIHost)) && result == corev1.ConditionTrue {
			service, err := p.server.Kube.CoreV1().Services(run.Namespace).Get(ctx, name, metav1.GetOptions{})
			return err == nil && service.Spec.Selector[guestcluster.EndpointLabel] == run.Labels[guestcluster.InstanceUIDLabel], nil
		}
		_, err := routes.Get(ctx, name, metav1.GetOptions{})
		return err == nil || result != corev1.ConditionTrue, nil
	})
}
