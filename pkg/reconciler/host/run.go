package host

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"opdev.io/guestcluster/internal/controller/decision"
	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/access"
	"opdev.io/guestcluster/pkg/reconciler/claim"
	"opdev.io/guestcluster/pkg/reconciler/follow"
	"opdev.io/guestcluster/pkg/runs"
)

// timeoutGrace lets Tekton end a run before the controller treats it as timed out.
const timeoutGrace = 2 * time.Minute

// runRequest describes a check, reset or bootstrap run.
type runRequest struct {
	name, pipeline string
	timeout        time.Duration
	job            []byte
	inventory      *v1alpha1.HostInventory
	owner          metav1.OwnerReference
	// hosts share their credentials.
	hosts []*v1alpha1.Host
}

// runName is a DNS label that is unique for an owner, a verb and a key.
func runName(owner metav1.Object, verb, key string) string {
	sum := sha256.Sum256([]byte(string(owner.GetUID()) + "/" + key))
	prefix := strings.ReplaceAll(v1alpha1.Truncate(owner.GetName(), 40), ".", "-")
	return fmt.Sprintf("%s-%s-%x", strings.TrimRight(prefix, "-"), verb, sum[:5])
}

func (r *dependencies) startRun(ctx context.Context, q runRequest) error {
	run, err := r.prepareRun(ctx, q)
	if err != nil {
		return err
	}
	_, err = ensure(ctx, r.tekton.TektonV1().PipelineRuns(run.Namespace), "PipelineRun", run)
	return err
}

// prepareRun builds a run and creates the objects that it needs.
func (r *dependencies) prepareRun(ctx context.Context, q runRequest) (*pipelinev1.PipelineRun, error) {
	pipeline, tasks, err := r.catalog.Lookup(q.pipeline)
	if err != nil {
		return nil, err
	}
	run, err := runs.BuildHostRun(runs.HostInput{
		Meta: childMeta(q.inventory, q.owner, q.name), Pipeline: pipeline, Tasks: tasks, Job: q.job, Timeout: q.timeout,
		Secrets: hostjob.Secrets(hostjob.NewTarget(q.inventory, q.hosts[0])), ServiceAccount: accountName(q.inventory),
		Template: plan.InventoryTemplate(q.inventory),
	})
	if err != nil {
		return nil, err
	}
	for _, h := range q.hosts {
		if err := r.ensureState(ctx, q.inventory, h); err != nil {
			return nil, err
		}
	}
	if err := r.ensureAccount(ctx, q.inventory); err != nil {
		return nil, err
	}
	return run, nil
}

// ownedRuns returns the cached runs that an inventory or one of its Hosts controls.
func (r *dependencies) ownedRuns(inventory string, owner metav1.Object) ([]*pipelinev1.PipelineRun, error) {
	list, err := r.runs.PipelineRuns(owner.GetNamespace()).List(labels.SelectorFromSet(labels.Set{guestcluster.InventoryLabel: inventory}))
	slices.SortFunc(list, func(a, b *pipelinev1.PipelineRun) int { return strings.Compare(a.Name, b.Name) }) // for a stable condition
	return slices.DeleteFunc(list, func(run *pipelinev1.PipelineRun) bool { return !metav1.IsControlledBy(run, owner) }), err
}

// timeLeft is not positive for a run that has ended or is overdue.
func (r *dependencies) timeLeft(run *pipelinev1.PipelineRun, timeout time.Duration) time.Duration {
	if runs.Outcome(run).Done() {
		return 0
	}
	return timeout + timeoutGrace - r.clock.Since(run.CreationTimestamp.Time)
}

func (r *dependencies) finder(namespace string) follow.Finder {
	return follow.Finder{Client: r.tekton, Lister: r.runs.PipelineRuns(namespace), Namespace: namespace}
}

// noReportCause explains why a run that has no time left may have written no report.
func (r *dependencies) noReportCause(ctx context.Context, run *pipelinev1.PipelineRun) (string, error) {
	if !runs.Outcome(run).Done() {
		return fmt.Sprintf("PipelineRun %s did not end in time; check that Tekton is running", run.Name), nil
	}
	taskRuns, err := r.finder(run.Namespace).Stand(ctx, run, &plan.RunFacts{})
	return fmt.Sprintf("PipelineRun %s left no report: %s", run.Name, runs.Failure(run, taskRuns).Message), err
}

// readReport returns the host's report for a job, or nil if there is none.
func (r *dependencies) readReport(ctx context.Context, h *v1alpha1.Host, id string) (*hostjob.Report, error) {
	state, err := r.kube.CoreV1().ConfigMaps(h.Namespace).Get(ctx, h.StateName(), metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("read ConfigMap %s: %w", h.StateName(), err)
	}
	var report hostjob.Report
	if json.Unmarshal([]byte(state.Data[hostjob.ReportKey]), &report) != nil || report.ID != id {
		return nil, nil
	}
	return &report, nil
}

func (r *dependencies) deleteRun(ctx context.Context, run *pipelinev1.PipelineRun) error {
	err := r.tekton.TektonV1().PipelineRuns(run.Namespace).Delete(ctx, run.Name, claim.OnlyThis(run.UID))
	if err == nil {
		decision.LogOwner(ctx, run, "ChildDeleted", "deleted PipelineRun "+run.Name)
	}
	if err != nil && !access.Gone(r.namespaces, run.Namespace, err) {
		return fmt.Errorf("delete PipelineRun %s: %w", run.Name, err)
	}
	return nil
}
