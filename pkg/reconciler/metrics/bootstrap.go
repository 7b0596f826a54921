package metrics

import (
	"cmp"
	"context"

	"go.opentelemetry.io/otel/metric"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func controlPlaneHistogram(m metric.Meter, kind string) (metric.Float64Histogram, error) {
	return m.Float64Histogram("guestcluster.bootstrap."+kind+"_control_plane", metric.WithUnit("s"),
		metric.WithDescription("Time from the start of provisioning on SSH hosts until the "+kind+" control plane is available."),
		metric.WithExplicitBucketBoundaries(15, 30, 45, 60, 90, 120, 180, 300, 600, 1200, 1800, 3600))
}

// controlPlanes observes the times that one status write added.
func (r *Recorder) controlPlanes(ctx context.Context, before, after *v1alpha1.ClusterInstance) {
	was, is := cmp.Or(before.Status.Host, &v1alpha1.HostClusterStatus{}), after.Status.Host
	if is == nil || is.StartTime == nil {
		return
	}
	observe := func(histogram metric.Float64Histogram, old, reached *metav1.Time) {
		if old == nil && reached != nil {
			histogram.Record(ctx, max(0, reached.Sub(is.StartTime.Time)).Seconds(), metric.WithAttributeSet(set(after.Namespace, poolOf(after))))
		}
	}
	observe(r.temporary, was.TemporaryControlPlaneTime, is.TemporaryControlPlaneTime)
	observe(r.permanent, was.PermanentControlPlaneTime, is.PermanentControlPlaneTime)
}
