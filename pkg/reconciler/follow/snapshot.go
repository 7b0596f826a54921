package follow

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/client-go/kubernetes"
	"knative.dev/pkg/apis"

	"opdev.io/guestcluster/internal/base/denial"
)

// snapshot reads the pods of a run, and the warnings about single objects. It keeps the first error.
type snapshot struct {
	kube kubernetes.Interface
	run  *pipelinev1.PipelineRun
	now  time.Time
	err  error
}

func listPods(ctx context.Context, kube kubernetes.Interface, run *pipelinev1.PipelineRun) ([]corev1.Pod, error) {
	pods, err := kube.CoreV1().Pods(run.Namespace).List(ctx, metav1.ListOptions{LabelSelector: "tekton.dev/pipelineRun=" + run.Name})
	if err != nil {
		return nil, fmt.Errorf("list pods: %w", err)
	}
	return pods.Items, nil
}

// keep tolerates a copy of an older role that lacks the permissions for pods and Events.
func (s *snapshot) keep(err error) {
	if !apierrors.IsForbidden(err) {
		s.err = cmp.Or(s.err, err)
	}
}

func (s *snapshot) taskBlockage(ctx context.Context, t *pipelinev1.TaskRun) string {
	c := t.Status.GetCondition(apis.ConditionSucceeded)
	switch {
	case c == nil || !c.IsUnknown():
		return ""
	case c.Reason == "ExceededResourceQuota":
		return c.Message
	case t.Status.PodName == "":
		return ""
	}
	if c.Reason != pipelinev1.TaskRunReasonRunning.String() {
		pods, err := listPods(ctx, s.kube, s.run)
		s.keep(err)
		for _, pod := range pods {
			if pod.Name == t.Status.PodName && pod.Status.Phase == corev1.PodPending && s.now.Sub(pod.CreationTimestamp.Time) >= StartGrace {
				return s.podBlockage(ctx, &pod)
			}
		}
	}
	return s.newest(ctx, t.Status.PodName, func(e corev1.Event) bool {
		return e.Reason == denial.StepEvent && s.now.Sub(e.CreationTimestamp.Time) < stepEventLifetime
	})
}

// podBlockage reads the pod because a TaskRun's condition omits init containers, volumes and which
// resource the nodes lack (tektoncd/pipeline, pkg/pod/status.go: updateIncompleteTaskRunStatus).
func (s *snapshot) podBlockage(ctx context.Context, pod *corev1.Pod) string {
	started := false
	for _, c := range pod.Status.Conditions {
		if c.Type == corev1.PodScheduled && c.Status == corev1.ConditionFalse {
			return "its pod cannot be scheduled: " + cmp.Or(c.Message, c.Reason)
		}
		started = started || (c.Type == corev1.PodReadyToStartContainers && c.Status == corev1.ConditionTrue)
	}
	for _, c := range slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses) {
		if w := c.State.Waiting; w != nil && w.Message != "" {
			return fmt.Sprintf("container %s cannot start: %s: %s", c.Name, w.Reason, w.Message)
		}
	}
	if started {
		return ""
	}
	if pod.Spec.NodeName != "" {
		return s.newest(ctx, pod.Name, func(e corev1.Event) bool { return e.InvolvedObject.UID == pod.UID && e.Reason != "FailedScheduling" })
	}
	cause := ""
	for _, v := range pod.Spec.Volumes {
		if v.PersistentVolumeClaim != nil && cause == "" {
			cause = s.newest(ctx, v.PersistentVolumeClaim.ClaimName, func(e corev1.Event) bool { return e.InvolvedObject.Kind == "PersistentVolumeClaim" })
		}
	}
	return cause
}

// newest returns the message of the newest matching warning about the named object.
func (s *snapshot) newest(ctx context.Context, name string, matches func(corev1.Event) bool) string {
	selector := fields.Set{"type": corev1.EventTypeWarning, "involvedObject.name": name}.String()
	events, err := s.kube.CoreV1().Events(s.run.Namespace).List(ctx, metav1.ListOptions{FieldSelector: selector})
	if err != nil {
		s.keep(fmt.Errorf("list Events: %w", err))
		return ""
	}
	var found corev1.Event
	for _, e := range events.Items {
		if matches(e) && !e.CreationTimestamp.Before(&found.CreationTimestamp) {
			found = e
		}
	}
	return found.Message
}
