package host

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/uuid"

	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/catalog"
	"opdev.io/guestcluster/pkg/reconciler/follow"
	"opdev.io/guestcluster/pkg/runs"
)

const checkTimeout = 10 * time.Minute

// checkHosts records the results of finished check runs and starts those that
// are due. Hosts that share credentials have one run at a time, under one name.
func (r *dependencies) checkHosts(ctx context.Context, inventory *v1alpha1.HostInventory, hosts []*v1alpha1.Host) (time.Duration, error) {
	facts := make([]plan.HostFacts, len(hosts))
	for n, h := range hosts {
		facts[n] = r.hosts.Facts(inventory, h)
	}
	batches, after := plan.DueChecks(facts, r.clock.Now())
	existing, err := r.ownedRuns(inventory.Name, inventory)
	errs := []error{err}
	for _, run := range existing {
		if left := r.timeLeft(run, checkTimeout); left > 0 {
			after = min(after, left, follow.PollInterval)
			errs = append(errs, r.runBlockage(ctx, run))
		} else if run.DeletionTimestamp == nil {
			errs = append(errs, r.finishCheck(ctx, inventory, run))
		}
	}
	for _, secret := range slices.Sorted(maps.Keys(batches)) {
		name := runName(inventory, "check", secret)
		if !slices.ContainsFunc(existing, func(run *pipelinev1.PipelineRun) bool { return run.Name == name }) {
			errs = append(errs, r.startCheck(ctx, name, batches[secret]))
			after = min(after, retryInterval)
		}
	}
	return after, errors.Join(errs...)
}

// startCheck starts a run, or records at once that the credentials are unusable.
func (r *dependencies) startCheck(ctx context.Context, name string, batch []plan.HostFacts) error {
	inventory := batch[0].Inventory
	job := hostjob.Check{ID: string(uuid.NewUUID())}
	run := runRequest{name: name, pipeline: runs.CheckHosts, timeout: checkTimeout, inventory: inventory, owner: inventory.OwnerReference()}
	for _, facts := range batch {
		target := facts.CheckTarget()
		live, err := r.checkedHost(ctx, inventory, target)
		if live == nil {
			return err // the event of its change reconciles the inventory again
		}
		job.Hosts, run.hosts = append(job.Hosts, target), append(run.hosts, live)
	}
	problem, err := r.credentialsProblem(ctx, inventory.Namespace, job.Hosts[0].Target)
	if err != nil {
		return err
	}
	if problem != nil {
		return r.recordCheck(ctx, inventory, job, problem)
	}
	if run.job, err = json.Marshal(job); err != nil {
		return fmt.Errorf("encode job: %w", err)
	}
	return r.startRun(ctx, run)
}

func (r *dependencies) finishCheck(ctx context.Context, inventory *v1alpha1.HostInventory, cached *pipelinev1.PipelineRun) error {
	run, err := r.finder(cached.Namespace).Live(ctx, &v1alpha1.RunStatus{Name: cached.Name, UID: cached.UID})
	if run == nil {
		return err
	}
	if err := r.repeatRefused(ctx, run); err != nil {
		return err
	}
	var job hostjob.Check
	if err := json.Unmarshal(runs.HostJob(run), &job); err != nil {
		return errors.Join(fmt.Errorf("decode job of PipelineRun %s: %w", run.Name, err), r.deleteRun(ctx, run))
	}
	cause, err := r.noReportCause(ctx, run)
	if err != nil {
		return err
	}
	if err := r.recordCheck(ctx, inventory, job, &v1alpha1.HostProblem{Reason: v1alpha1.ReasonCheckFailed, Message: cause}); err != nil {
		return err
	}
	return r.deleteRun(ctx, run)
}

// recordCheck writes each host's report to its Host, or the fallback if it has none.
func (r *dependencies) recordCheck(ctx context.Context, inventory *v1alpha1.HostInventory, job hostjob.Check, fallback *v1alpha1.HostProblem) error {
	save := func(target hostjob.CheckTarget) error {
		h, err := r.checkedHost(ctx, inventory, target)
		if h == nil {
			return err
		}
		report, err := r.readReport(ctx, h, job.ID)
		if err != nil {
			return err
		}
		report = cmp.Or(report, &hostjob.Report{ID: job.ID, Problem: fallback})
		return r.hosts.Save(ctx, h, r.hosts.Facts(inventory, h).Record(*report, r.clock.Now()))
	}
	var errs []error
	for _, target := range job.Hosts {
		errs = append(errs, save(target))
	}
	return errors.Join(errs...)
}

// checkedHost reads a target's Host live. It returns nil if a result for the target would be out of date.
func (r *dependencies) checkedHost(ctx context.Context, inventory *v1alpha1.HostInventory, target hostjob.CheckTarget) (*v1alpha1.Host, error) {
	h, err := r.hosts.Hosts(inventory.Namespace).Get(ctx, target.Name, metav1.GetOptions{})
	if catalog.ObjectNotFound(err) || (err == nil && r.hosts.Facts(inventory, h).CheckTarget().Revision != target.Revision) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("read Host %s: %w", target.Name, err)
	}
	return h, nil
}
