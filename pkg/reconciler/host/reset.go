package host

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/controller/hostclient"
	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/catalog"
	"opdev.io/guestcluster/pkg/reconciler/follow"
	"opdev.io/guestcluster/pkg/runs"
)

const (
	resetTimeout = 20 * time.Minute
	// podPollInterval is how often a reset lists its consumer's pods, which the controller does not watch.
	podPollInterval = time.Second
)

// resetRunName is also the ID of the run's job; empty for a Host without a reset.
func resetRunName(h *v1alpha1.Host) string {
	if h.Spec.Reset == nil {
		return ""
	}
	return runName(h, "reset", fmt.Sprint(h.Spec.Reset.Generation, "/", h.Spec.Reset.Attempt))
}

// reset starts or follows the Host's reset run. When the run has ended, it returns the Host to save.
func (r *dependencies) reset(ctx context.Context, facts plan.HostFacts) (ended *v1alpha1.Host, after time.Duration, err error) {
	h := facts.Host
	run, err := r.runs.PipelineRuns(h.Namespace).Get(resetRunName(h))
	if apierrors.IsNotFound(err) {
		after, err = r.startReset(ctx, facts)
		return nil, after, err
	}
	if err != nil {
		return nil, 0, fmt.Errorf("read reset run: %w", err)
	}
	if !metav1.IsControlledBy(run, h) {
		return nil, 0, foreignObject("PipelineRun", run.Name)
	}
	if left := r.timeLeft(run, resetTimeout); left > 0 {
		return nil, min(left, follow.PollInterval), r.runBlockage(ctx, run)
	}
	if err := r.repeatRefused(ctx, run); err != nil {
		return nil, 0, err
	}
	report, err := r.readReport(ctx, h, run.Name)
	cause := ""
	if err == nil && report == nil {
		cause, err = r.noReportCause(ctx, run)
	}
	if err != nil {
		return nil, 0, err
	}
	outcome := runs.Outcome(run)
	return facts.EndReset(report, cause, !outcome.Done() || outcome.Phase == runs.TimedOut, r.clock.Now()), 0, nil
}

func (r *dependencies) startReset(ctx context.Context, facts plan.HostFacts) (time.Duration, error) {
	h := facts.Host
	if err := r.authorize(ctx, h.Namespace); err != nil {
		return 0, err
	}
	if err := r.consumerStopped(ctx, h); err != nil {
		return podPollInterval, err
	}
	job := hostjob.Reset{ID: resetRunName(h), Host: hostjob.NewTarget(facts.Inventory, h), Mode: h.Spec.Reset.Mode}
	problem, err := r.credentialsProblem(ctx, h.Namespace, job.Host)
	if problem != nil {
		return 0, problem
	}
	if err != nil {
		return 0, err
	}
	if err := hostclient.Unchanged(ctx, r.hosts.Hosts(h.Namespace).Client, h); err != nil {
		return 0, err
	}
	encoded, err := json.Marshal(job)
	if err != nil {
		return 0, fmt.Errorf("encode job: %w", err)
	}
	return retryInterval, r.startRun(ctx, runRequest{
		name: job.ID, pipeline: runs.ResetHost, timeout: resetTimeout, job: encoded,
		inventory: facts.Inventory, owner: h.OwnerReference(), hosts: []*v1alpha1.Host{h},
	})
}

// consumerStopped returns a problem while a run or pod of the last consumer
// could still reach the host (invariant 19).
func (r *dependencies) consumerStopped(ctx context.Context, h *v1alpha1.Host) error {
	active := func(kind, name string) error {
		return &v1alpha1.HostProblem{Reason: v1alpha1.ReasonHostResetting, Message: fmt.Sprintf("%s %s of the last consumer has not ended", kind, name)}
	}
	selector := metav1.ListOptions{LabelSelector: guestcluster.InstanceUIDLabel + "=" + string(h.Spec.Claim.ConsumerUID)}
	list, err := r.tekton.TektonV1().PipelineRuns(h.Namespace).List(ctx, selector)
	if catalog.NotServed(err) {
		return catalog.ErrTektonMissing
	}
	if err != nil {
		return fmt.Errorf("list PipelineRuns: %w", err)
	}
	for _, run := range list.Items {
		if !run.IsDone() && run.DeletionTimestamp == nil {
			return active("PipelineRun", run.Name)
		}
	}
	pods, err := r.kube.CoreV1().Pods(h.Namespace).List(ctx, selector)
	if err != nil {
		return fmt.Errorf("list pods: %w", err)
	}
	for _, pod := range pods.Items {
		if pod.Status.Phase != corev1.PodSucceeded && pod.Status.Phase != corev1.PodFailed {
			return active("pod", pod.Name)
		}
	}
	return nil
}

// deleteEarlierResets keeps only the current run, so a quarantined host keeps its log.
func (r *dependencies) deleteEarlierResets(ctx context.Context, h *v1alpha1.Host) error {
	owned, err := r.ownedRuns(h.Spec.InventoryRef.Name, h)
	for _, run := range owned {
		if run.Name == resetRunName(h) || run.DeletionTimestamp != nil {
			continue
		}
		if err := hostclient.Unchanged(ctx, r.hosts.Hosts(h.Namespace).Client, h); err != nil {
			return err
		}
		if err := r.deleteRun(ctx, run); err != nil {
			return err
		}
	}
	return err
}
