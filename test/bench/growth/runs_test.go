//go:build integration && linux

package growth

import (
	"context"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"knative.dev/pkg/apis"
	duckv1 "knative.dev/pkg/apis/duck/v1"

	"opdev.io/guestcluster/test/internal/broker"
)

// followRuns has a pool provision n instances at once, whose runs never finish.
func (c *cluster) followRuns(n int) {
	created := make(chan *pipelinev1.PipelineRun, n)
	c.tekton.Intercept(func(run *pipelinev1.PipelineRun) bool {
		created <- run
		return true
	})
	c.phase("start", func() {
		c.createPool(poolName, customPool(int32(n)))
		ctx, cancel := context.WithTimeout(c.b.Context(), patience)
		defer cancel()
		for i := range n {
			select {
			case run := <-created:
				c.startStep(ctx, run)
			case <-ctx.Done():
				c.b.Fatalf("%d of %d runs were created within %s", i, n, patience)
			}
		}
	})
}

// startStep gives a run one TaskRun whose step is running.
func (c *cluster) startStep(ctx context.Context, run *pipelinev1.PipelineRun) {
	running := pipelinev1.PipelineRunReasonRunning.String()
	taskRuns := c.Tekton.TektonV1().TaskRuns(c.namespace)
	taskRun, err := taskRuns.Create(ctx, &pipelinev1.TaskRun{
		ObjectMeta: metav1.ObjectMeta{Name: run.Name + "-boot", OwnerReferences: []metav1.OwnerReference{*metav1.NewControllerRef(run, run.GetGroupVersionKind())}},
		Spec:       pipelinev1.TaskRunSpec{TaskRef: &pipelinev1.TaskRef{Name: "boot"}},
	}, metav1.CreateOptions{})
	c.must(err)
	taskRun.Status.Conditions = duckv1.Conditions{{Type: apis.ConditionSucceeded, Status: corev1.ConditionUnknown, Reason: running}}
	taskRun.Status.Steps = []pipelinev1.StepState{{Name: "boot", ContainerState: corev1.ContainerState{Running: &corev1.ContainerStateRunning{StartedAt: metav1.Now()}}}}
	_, err = taskRuns.UpdateStatus(ctx, taskRun, metav1.UpdateOptions{})
	c.must(err)

	run = run.DeepCopy()
	broker.SetRun(run, corev1.ConditionUnknown, running, "running")
	run.Status.ChildReferences = []pipelinev1.ChildStatusReference{{
		TypeMeta: runtime.TypeMeta{APIVersion: "tekton.dev/v1", Kind: "TaskRun"}, Name: taskRun.Name, PipelineTaskName: "boot"}}
	_, err = c.Tekton.TektonV1().PipelineRuns(c.namespace).UpdateStatus(ctx, run, metav1.UpdateOptions{})
	c.must(err)
}
