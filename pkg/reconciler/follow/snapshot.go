package follow

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	"github.com/tektoncd/pipeline/pkg/workspace"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"knative.dev/pkg/apis"

	"opdev.io/guestcluster/internal/base/denial"
	"opdev.io/guestcluster/internal/base/podstate"
)

// snapshot holds the pods of a run and the warnings of its namespace.
type snapshot struct {
	now      time.Time
	pods     []corev1.Pod
	warnings []corev1.Event
}

// read tolerates a copy of an older role that lacks these permissions.
func (s *snapshot) read(ctx context.Context, kube kubernetes.Interface, warnings *Warnings, run *pipelinev1.PipelineRun) (err error) {
	if s.pods, err = listPods(ctx, kube, run); err != nil && !apierrors.IsForbidden(err) {
		return err
	}
	if s.warnings, err = warnings.list(ctx, kube, run.Namespace); !apierrors.IsForbidden(err) {
		return err
	}
	return nil
}

func listPods(ctx context.Context, kube kubernetes.Interface, run *pipelinev1.PipelineRun) ([]corev1.Pod, error) {
	pods, err := kube.CoreV1().Pods(run.Namespace).List(ctx, metav1.ListOptions{LabelSelector: "tekton.dev/pipelineRun=" + run.Name})
	if err != nil {
		return nil, fmt.Errorf("list pods: %w", err)
	}
	return pods.Items, nil
}

func (s *snapshot) taskBlockage(t *pipelinev1.TaskRun) string {
	c := t.Status.GetCondition(apis.ConditionSucceeded)
	switch {
	case c == nil || !c.IsUnknown():
		return ""
	case c.Reason == "ExceededResourceQuota":
		return c.Message
	}
	for _, pod := range s.pods {
		holdup := podstate.Holdup(&pod, s.now, awaitedByTekton(&pod))
		if pod.Name == t.Status.PodName && holdup != "" {
			return "its pod " + holdup
		}
		if pod.Name == t.Status.PodName && pod.Status.Phase == corev1.PodPending && s.now.Sub(pod.CreationTimestamp.Time) >= StartGrace {
			return s.podBlockage(&pod)
		}
	}
	return s.newest(func(e corev1.Event) bool {
		return e.Reason == denial.StepEvent && e.InvolvedObject.Name == t.Status.PodName && s.now.Sub(e.CreationTimestamp.Time) < stepEventLifetime
	})
}

// awaitedByTekton selects the containers that must be ready before Tekton lets the first step start
// (tektoncd/pipeline, pkg/pod/status.go: SidecarsReady).
func awaitedByTekton(pod *corev1.Pod) func(container string) bool {
	return func(container string) bool { return !podStarted(*pod) && !strings.HasPrefix(container, "step-") }
}

// podBlockage reads the pod because a TaskRun's condition omits init containers, volumes and which
// resource the nodes lack (tektoncd/pipeline, pkg/pod/status.go: updateIncompleteTaskRunStatus).
func (s *snapshot) podBlockage(pod *corev1.Pod) string {
	started := false
	for _, c := range pod.Status.Conditions {
		if c.Type == corev1.PodScheduled && c.Status == corev1.ConditionFalse {
			if refusal := s.assistantRefusal(pod); refusal != "" {
				return "its pod cannot be scheduled without Tekton's affinity assistant: " + refusal
			}
			return "its pod cannot be scheduled: " + cmp.Or(c.Message, c.Reason)
		}
		started = started || (c.Type == corev1.PodReadyToStartContainers && c.Status == corev1.ConditionTrue)
	}
	for _, c := range slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses) {
		if w := c.State.Waiting; w != nil && w.Message != "" {
			return fmt.Sprintf("container %s cannot start: %s: %s", c.Name, w.Reason, w.Message)
		}
	}
	if started || pod.Spec.NodeName == "" {
		return ""
	}
	return s.newest(func(e corev1.Event) bool { return e.InvolvedObject.UID == pod.UID && e.Reason != "FailedScheduling" })
}

// assistantRefusal says why the affinity assistant beside which a pod must run has no pod of its own.
// The assistant is a StatefulSet with one replica, whose pod has the labels of the run.
func (s *snapshot) assistantRefusal(pod *corev1.Pod) string {
	name := pod.Annotations[workspace.AnnotationAffinityAssistantName]
	if slices.ContainsFunc(s.pods, func(p corev1.Pod) bool { return p.Name == name+"-0" }) {
		return ""
	}
	return s.newest(func(e corev1.Event) bool { return e.Reason == "FailedCreate" && e.InvolvedObject.Name == name })
}

// newest returns the message of the newest matching warning.
func (s *snapshot) newest(matches func(corev1.Event) bool) string {
	var found corev1.Event
	for _, e := range s.warnings {
		if matches(e) && !e.CreationTimestamp.Before(&found.CreationTimestamp) {
			found = e
		}
	}
	return found.Message
}
