package holder

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strings"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/base/objectname"
	"opdev.io/guestcluster/internal/base/releasetask"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/runs"
)

// Finally is what a holder says about the release by one of its finally tasks.
type Finally struct {
	// OnlyReleases is true if all other finally tasks are releases too.
	OnlyReleases bool
	// Cancelled is true if a user has cancelled or stopped the run.
	Cancelled bool
}

// Finally is empty unless a finally task has released the lease. It asks the API server, because the cache omits
// the Pipeline.
func (c *Checker) Finally(ctx context.Context, lease *v1alpha1.ClusterLease) (Finally, error) {
	releasedBy, ref := lease.Annotations[guestcluster.ReleasedByAnnotation], lease.Spec.HolderRef
	if releasedBy == "" || ref == nil {
		return Finally{}, nil
	}
	run, err := c.Client.TektonV1().PipelineRuns(lease.Namespace).Get(ctx, ref.Name, metav1.GetOptions{})
	switch {
	case apierrors.IsNotFound(err), objectname.Refused(err):
		return Finally{}, nil
	case err != nil:
		return Finally{}, fmt.Errorf("get holder %s/%s: %w", lease.Namespace, ref.Name, err)
	case run.UID != ref.UID || run.Status.PipelineSpec == nil:
		return Finally{}, nil
	}
	mayUseCluster := func(task pipelinev1.PipelineTask) bool { return task.Name != releasedBy && !isRelease(task) }
	return Finally{
		OnlyReleases: !slices.ContainsFunc(run.Status.PipelineSpec.Finally, mayUseCluster),
		Cancelled:    run.Spec.Status != "",
	}, nil
}

// isRelease reads only the Pipeline, because the controller may not read the Tasks of a CI namespace.
// A release that it does not recognize only keeps the cluster until the run ends.
func isRelease(task pipelinev1.PipelineTask) bool {
	ref := task.TaskRef
	switch {
	case task.TaskSpec != nil:
		steps := task.TaskSpec.Steps
		return len(steps) == 1 && releasetask.IsStep(steps[0].Command, steps[0].Args)
	case ref == nil:
		return false
	case ref.APIVersion == v1alpha1.SchemeGroupVersion.String():
		return ref.Kind == runs.KindRelease
	}
	return ref.Name == releasetask.Name || slices.ContainsFunc(ref.Params, namesReleaseTask)
}

// namesReleaseTask reports whether a resolver's param has the Task's name, or the path or URL of its file.
func namesReleaseTask(p pipelinev1.Param) bool {
	namesTask := slices.Contains([]string{"name", "url", "pathInRepo"}, p.Name)
	return namesTask && strings.TrimSuffix(path.Base(p.Value.StringVal), ".yaml") == releasetask.Name
}
