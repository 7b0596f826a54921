package driver

import (
	"context"
	"strings"

	"github.com/tektoncd/pipeline/pkg/apis/pipeline"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/base/podstate"
)

// explainDeletion names a pod that blocks the foreground deletion of the run.
func (d *drive) explainDeletion(ctx context.Context) {
	if d.DeletedAt.IsZero() {
		return
	}
	overdue := d.overduePod(ctx)
	if overdue != "" {
		d.Message = "waiting for the deletion of PipelineRun " + d.Name + ": " + overdue
	}
}

// blameMachine adds a pod that does not terminate to the failure, for which Tekton reports only a timeout.
func (d *drive) blameMachine(ctx context.Context) {
	overdue := d.overduePod(ctx)
	if overdue != "" && !strings.Contains(d.Failure.Message, overdue) {
		d.Failure.Message = overdue + "; " + d.Failure.Message
	}
}

// overduePod ignores an error, because the lack of an explanation must not delay a decision.
func (d *drive) overduePod(ctx context.Context) string {
	ofRun := metav1.ListOptions{LabelSelector: pipeline.PipelineRunLabelKey + "=" + d.Name}
	pods, err := d.Kube.CoreV1().Pods(d.job.Namespace).List(ctx, ofRun)
	if err != nil {
		return ""
	}
	return podstate.FirstOverdue(pods.Items, d.now)
}
