package instance

import (
	"context"
	"errors"
	"strconv"
	"strings"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	"k8s.io/apimachinery/pkg/api/meta"

	"opdev.io/guestcluster/internal/base/denial"
	"opdev.io/guestcluster/internal/controller/provider"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/catalog"
	"opdev.io/guestcluster/pkg/runs"
)

func specifiedDeprovision(i *v1alpha1.ClusterInstance) string {
	if i.Spec.Provisioning == nil {
		return ""
	}
	return i.Spec.Provisioning.DeprovisionPipeline
}

// tearDown is destroy, with deprovisioning if that is required. The run and its
// inputs are deleted only after the outcome has been read back from the status.
func (r *Reconciler) tearDown(ctx context.Context, i *v1alpha1.ClusterInstance, keep func(provider.Child) bool) ([]plan.Remnant, error) {
	var pool *v1alpha1.ClusterPool
	if !i.Standalone() {
		pool, _ = r.pools.ClusterPools(i.Namespace).Get(i.Spec.PoolRef.Name) // nil if it is gone
	}
	pipeline := plan.DeprovisionPipeline(i, pool)
	if pipeline == "" {
		return r.destroy(ctx, i, keep)
	}
	left, err := r.destroy(ctx, i, func(c provider.Child) bool { return keep(c) || r.deprovisionNeeds(i, c) })
	if err == nil {
		// The provisioning ServiceAccount is deleted now, so no further provisioning pod is admitted.
		err = r.deprovision(ctx, i, pipeline)
	}
	return append(left, plan.Remnant{Text: "Pipeline " + pipeline + " (see condition " + v1alpha1.ConditionDeprovisioned + ")"}), err
}

// deprovisionNeeds keeps the Secrets, the permissions, the current run, and the previous run for its log.
func (r *Reconciler) deprovisionNeeds(i *v1alpha1.ClusterInstance, c provider.Child) bool {
	suffix, ours := strings.CutPrefix(c.Name, i.DeprovisionName())
	s := i.Status.Deprovision
	if !ours || c.Resource != runGVR || s == nil || s.Run == nil {
		return ours || c.Resource == provider.Secrets
	}
	// A stale status may be behind the newest attempt.
	attempt, err := strconv.Atoi(strings.TrimPrefix(suffix, "-"))
	age := int(s.Run.Attempt) - attempt
	return err == nil && (age <= 0 || (age == 1 && r.runDone(i, c.Name)))
}

func (r *Reconciler) runDone(i *v1alpha1.ClusterInstance, name string) bool {
	run, err := r.runs.PipelineRuns(i.Namespace).Get(name)
	return err == nil && run.IsDone()
}

func (r *Reconciler) deprovision(ctx context.Context, i *v1alpha1.ClusterInstance, pipeline string) (err error) {
	facts := plan.DeprovisionFacts{Instance: i, Pipeline: pipeline, Timeout: runs.Timeout(i.Spec.Provisioning)}
	var run *pipelinev1.PipelineRun
	if s := i.Status.Deprovision; s != nil && s.Run != nil && s.Run.UID != "" {
		var observed plan.RunFacts
		run, facts.Failure, err = r.observeRun(ctx, i, s.Run, &observed)
		facts.State = observed.State
	}
	next, blocked := plan.Deprovision(facts, r.clock.Now()), ""
	switch {
	case next.Reason == v1alpha1.ReasonDeprovisionAbandoned:
		err = nil
	case err != nil:
		next.Status = *i.Status.Deprovision // the state of the run is unknown
	case next.Start:
		err = r.startDeprovision(ctx, i, &next)
	case run != nil && !run.IsDone():
		blocked, err = r.finder(i).Blockage(ctx, r.kube, run, r.clock.Now())
	}
	if err != nil {
		if blocked = obstacle(err); blocked == "" {
			return err
		}
	}
	if blocked != "" {
		next.Reason, next.Message = v1alpha1.ReasonDeprovisionBlocked, plan.DeprovisionMessage(i, blocked)
		if c := meta.FindStatusCondition(i.Status.Conditions, v1alpha1.ConditionDeprovisioned); c != nil && denial.Is(err) && denial.Similar(c.Message, next.Message) {
			next.Message = c.Message // a changing request ID must not cause writes
		}
	}
	i.MarkDeprovision(next.Status, next.Reason, next.Message)
	return nil
}

// obstacle describes an error that an administrator must resolve; empty for a transient one.
func obstacle(err error) string {
	_, wait := errors.AsType[*provider.WaitError](err)
	_, foreign := errors.AsType[*provider.ForeignError](err)
	switch {
	case catalog.NotServed(err):
		return catalog.ErrTektonMissing.Error()
	case wait || foreign || catalog.Reason(err) != "":
		return err.Error()
	case denial.Is(err):
		return denial.Message(err, nil)
	}
	return ""
}
