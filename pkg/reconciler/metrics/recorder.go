package metrics

import (
	"context"

	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"
	"knative.dev/pkg/logging"

	"opdev.io/guestcluster/internal/base/leasereason"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
)

const scope = "opdev.io/guestcluster"

// Labels. Pools bound their number: no lease, instance or run is named.
const (
	poolNamespaceLabel = "pool_namespace"
	poolLabel          = "pool"
	phaseLabel         = "phase"
	startLabel         = "start"
	pipelineLabel      = "pipeline"
	outcomeLabel       = "outcome"
	reasonLabel        = "reason"
	stateLabel         = "state"
	kindLabel          = "kind"
	proofLabel         = "proof"
)

// ReasonDeleted is how a lease ends that was deleted while it was in use.
const ReasonDeleted = "Deleted"

// Values of label pool that no pool can have.
const (
	standalone = "(standalone)"
	unknown    = "(unknown)"
)

// Recorder counts transitions. Those that are made later count on the same series.
type Recorder struct {
	wait          metric.Float64Histogram
	provisioning  metric.Float64Histogram
	temporary     metric.Float64Histogram
	permanent     metric.Float64Histogram
	runs          metric.Int64Counter
	releases      metric.Int64Counter
	orphanDeleted metric.Int64Counter
}

// New makes a Recorder on the process's meter.
func New(ctx context.Context) *Recorder {
	r, err := newRecorder(otel.Meter(scope))
	if err != nil {
		logging.FromContext(ctx).Fatalw("create metrics", "error", err)
	}
	return r
}

func newRecorder(m metric.Meter) (*Recorder, error) {
	r := &Recorder{}
	var errs [7]error
	r.wait, errs[0] = m.Float64Histogram("guestcluster.lease.wait", metric.WithUnit("s"),
		metric.WithDescription("Time from a lease's creation to Bound; warm means that an instance was already Ready."),
		metric.WithExplicitBucketBoundaries(0.5, 1, 2, 4, 8, 15, 30, 60, 120, 300, 600, 1200, 1800, 3600))
	r.provisioning, errs[1] = m.Float64Histogram("guestcluster.provisioning.duration", metric.WithUnit("s"),
		metric.WithDescription("Time from an instance's creation until it first became Ready."),
		metric.WithExplicitBucketBoundaries(5, 15, 30, 60, 120, 300, 600, 900, 1200, 1800, 2700, 3600, 7200))
	r.runs, errs[2] = m.Int64Counter("guestcluster.runs",
		metric.WithDescription("Finished PipelineRuns, by outcome. Bundle runs have no pool."))
	r.releases, errs[3] = m.Int64Counter("guestcluster.releases",
		metric.WithDescription("Leases that ended, by reason."))
	r.orphanDeleted, errs[4] = m.Int64Counter("guestcluster.orphans.deleted",
		metric.WithDescription("Orphaned objects of deleted instances that the sweep deleted."))
	r.temporary, errs[5] = controlPlaneHistogram(m, "temporary")
	r.permanent, errs[6] = controlPlaneHistogram(m, "permanent")
	for _, err := range errs {
		if err != nil {
			return nil, err
		}
	}
	return r, nil
}

// Bound counts how long a lease waited for its instance.
func (r *Recorder) Bound(ctx context.Context, lease *v1alpha1.ClusterLease, i *v1alpha1.ClusterInstance) {
	start := "cold"
	if plan.Warm(lease, i) {
		start = "warm"
	}
	waited := max(0, lease.Status.BoundTime.Sub(lease.CreationTimestamp.Time))
	r.wait.Record(ctx, waited.Seconds(), metric.WithAttributeSet(set(lease.PoolNamespace(), lease.PoolName(), attribute.String(startLabel, start))))
}

// Released counts the end of a lease. A pool that does not exist has no label
// of its own: whoever makes leases could name any number of them.
func (r *Recorder) Released(ctx context.Context, lease *v1alpha1.ClusterLease, poolExists bool, reason string) {
	namespace, pool := lease.PoolNamespace(), lease.PoolName()
	if !poolExists && lease.Status.InstanceRef == nil {
		namespace, pool = unknown, unknown
	}
	r.releases.Add(ctx, 1, metric.WithAttributeSet(set(namespace, pool, attribute.String(reasonLabel, reason))))
}

// Instance counts what one write of status meant: the end of a run, the first Ready.
func (r *Recorder) Instance(ctx context.Context, before, after *v1alpha1.ClusterInstance) {
	if outcome := plan.RunEnded(plan.InstanceRecord(before.Status), plan.InstanceRecord(after.Status)); outcome != "" {
		pipeline := v1alpha1.PipelineName(after.Spec.Type, after.Spec.Provisioning)
		r.run(ctx, after.Namespace, poolOf(after), pipeline, outcome, 1)
	}
	r.controlPlanes(ctx, before, after)
	if before.Status.ReadyTime == nil && after.Status.ReadyTime != nil {
		took := after.Status.ReadyTime.Sub(after.CreationTimestamp.Time)
		r.provisioning.Record(ctx, max(0, took).Seconds(), metric.WithAttributeSet(set(after.Namespace, poolOf(after))))
	}
}

// Bundle counts the end of a prepare-bundle run.
func (r *Recorder) Bundle(ctx context.Context, before, after *v1alpha1.CRCBundle, pipeline string) {
	if outcome := plan.RunEnded(plan.BundleRecord(before.Status), plan.BundleRecord(after.Status)); outcome != "" {
		r.run(ctx, "", "", pipeline, outcome, 1)
	}
}

// OrphansDeleted counts what the sweep deletes; of each kind it begins with zero.
func (r *Recorder) OrphansDeleted(ctx context.Context, kind string, n int64) {
	r.orphanDeleted.Add(ctx, n, metric.WithAttributes(attribute.String(kindLabel, kind)))
}

// Reasons are how leases end.
var Reasons = append(leasereason.Ending.Reasons(), ReasonDeleted)

// begin gives a pool's counters their zeros: Prometheus does not see the first
// event of a series that begins with it.
func (r *Recorder) begin(ctx context.Context, p *v1alpha1.ClusterPool) {
	for _, reason := range Reasons {
		r.releases.Add(ctx, 0, metric.WithAttributeSet(set(p.Namespace, p.Name, attribute.String(reasonLabel, reason))))
	}
	r.beginRuns(ctx, p.Namespace, p.Name, v1alpha1.PipelineName(p.Spec.Type, p.Spec.Provisioning))
}

func (r *Recorder) beginRuns(ctx context.Context, namespace, pool, pipeline string) {
	for _, outcome := range plan.RunOutcomes {
		r.run(ctx, namespace, pool, pipeline, outcome, 0)
	}
}

func (r *Recorder) run(ctx context.Context, namespace, pool, pipeline string, outcome plan.RunOutcome, ended int64) {
	r.runs.Add(ctx, ended, metric.WithAttributeSet(set(namespace, pool,
		attribute.String(pipelineLabel, pipeline), attribute.String(outcomeLabel, string(outcome)))))
}

func poolOf(i *v1alpha1.ClusterInstance) string {
	if i.Standalone() {
		return standalone
	}
	return i.Spec.PoolRef.Name
}

func set(namespace, pool string, more ...attribute.KeyValue) attribute.Set {
	return attribute.NewSet(append(more, attribute.String(poolNamespaceLabel, namespace), attribute.String(poolLabel, pool))...)
}
