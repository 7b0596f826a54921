package driver

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/tektoncd/pipeline/pkg/apis/pipeline"
	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/internal/base/podstate"
	"opdev.io/guestcluster/internal/decision"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/reconciler/access"
	"opdev.io/guestcluster/pkg/reconciler/claim"
	"opdev.io/guestcluster/pkg/reconciler/follow"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
)

// podPollInterval is how often AwaitEnd lists pods, which the controller does not watch.
const podPollInterval = time.Second

// RunsOf lists the runs of an instance or SSHMachine from the API server.
func RunsOf(ctx context.Context, c kit.Clients, namespace string, owner types.UID) ([]pipelinev1.PipelineRun, error) {
	list, err := c.Tekton.TektonV1().PipelineRuns(namespace).List(ctx, ownedBy(owner))
	if err != nil {
		return nil, fmt.Errorf("list PipelineRuns: %w", tektonError(err))
	}
	return list.Items, nil
}

func ownedBy(owner types.UID) metav1.ListOptions {
	return metav1.ListOptions{LabelSelector: guestcluster.InstanceUIDLabel + "=" + string(owner)}
}

// AwaitEnd returns a WaitError with reason while a run of an instance or SSHMachine, other
// than except, or a pod of such a run could still do something. Without except, it waits for every pod of the owner.
// The reason is RunBlocked if such a pod does not terminate, because that needs an administrator.
func AwaitEnd(ctx context.Context, c kit.Clients, namespace string, owner types.UID, except string, reason v1alpha1.Reason) error {
	active := func(kind, name string) error {
		return &kit.WaitError{Reason: reason, Message: "waiting for the end of " + kind + " " + name, After: podPollInterval}
	}
	list, err := RunsOf(ctx, c, namespace, owner)
	if err != nil {
		return err
	}
	for _, run := range list {
		if run.Name != except && !run.IsDone() && run.DeletionTimestamp == nil {
			return active("PipelineRun", run.Name)
		}
	}
	pods, err := c.Kube.CoreV1().Pods(namespace).List(ctx, ownedBy(owner))
	if err != nil {
		return fmt.Errorf("list pods: %w", err)
	}
	awaited := slices.DeleteFunc(pods.Items, func(pod corev1.Pod) bool {
		ended := pod.Status.Phase == corev1.PodSucceeded || pod.Status.Phase == corev1.PodFailed
		run := pod.Labels[pipeline.PipelineRunLabelKey]
		exempt := except != "" && (run == "" || run == except)
		return ended || exempt
	})
	overdue := podstate.FirstOverdue(awaited, c.Clock.Now())
	if overdue != "" {
		return &kit.WaitError{Reason: v1alpha1.ReasonRunBlocked, Message: overdue, After: follow.PollInterval}
	}
	if len(awaited) > 0 {
		return active("pod", awaited[0].Name)
	}
	return nil
}

// Delete deletes a run, unless it is terminating.
func Delete(ctx context.Context, c kit.Clients, run *pipelinev1.PipelineRun) error {
	return deleteRun(ctx, c, run, nil)
}

// DeleteForReuse deletes a run whose name the next one has. Tekton would take a remaining TaskRun's success
// for that of the next run, so a run that succeeded stays until its TaskRuns are gone. Another may have a stuck pod.
func DeleteForReuse(ctx context.Context, c kit.Clients, run *pipelinev1.PipelineRun) error {
	if run.IsSuccessful() && len(run.Status.ChildReferences) > 0 {
		return deleteRun(ctx, c, run, new(metav1.DeletePropagationForeground))
	}
	return Delete(ctx, c, run)
}

func deleteRun(ctx context.Context, c kit.Clients, run *pipelinev1.PipelineRun, propagation *metav1.DeletionPropagation) error {
	if run.DeletionTimestamp != nil {
		return nil
	}
	options := claim.OnlyThis(run.UID)
	options.PropagationPolicy = cmp.Or(propagation, options.PropagationPolicy)
	err := c.Tekton.TektonV1().PipelineRuns(run.Namespace).Delete(ctx, run.Name, options)
	if err == nil {
		decision.LogOwner(ctx, run, "ChildDeleted", "deleted PipelineRun "+run.Name)
	}
	// A conflict means that the name is another run's by now.
	if err != nil && !apierrors.IsConflict(err) && !access.Gone(c.Namespaces, run.Namespace, err) {
		return fmt.Errorf("delete PipelineRun %s: %w", run.Name, err)
	}
	return nil
}
