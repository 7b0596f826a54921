package taskrun

import (
	"context"
	"encoding/json"
	"errors"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Outcomes returns "Failed" for each ordinary task of a PipelineRun that has failed, and the value of each string
// result of a name that the others have written. With an error, it still returns what it could read.
func (c Client) Outcomes(ctx context.Context, name, result string) ([]string, error) {
	run, err := get[pipelineRun](ctx, c, tektonV1.WithResource("pipelineruns"), name)
	if err != nil {
		return nil, err
	}
	var outcomes []string
	var errs []error
	for _, ref := range run.Status.ChildReferences {
		if slices.Contains(run.Status.PipelineSpec.Finally, named{ref.PipelineTaskName}) {
			continue
		}
		task, err := c.child(ctx, ref)
		if err != nil {
			errs = append(errs, err)
			continue
		}
		if task.succeeded() == metav1.ConditionFalse {
			outcomes = append(outcomes, "Failed")
		}
		for _, written := range task.Status.Results {
			var text string
			if written.Name == result && json.Unmarshal(written.Value, &text) == nil {
				outcomes = append(outcomes, text)
			}
		}
	}
	return outcomes, errors.Join(errs...)
}
