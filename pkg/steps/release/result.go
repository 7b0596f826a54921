package release

import (
	"context"
	"fmt"
	"time"

	"opdev.io/guestcluster/pkg/lessee"
)

const (
	// konfluxResult is the result in which Konflux's tests report their outcome. As the value of the param test-result,
	// it makes the step read the run's tasks. A reference to the result would make Tekton skip the step if none was written.
	konfluxResult = "TEST_OUTPUT"
	// resultTimeout limits the reading of the run's tasks.
	resultTimeout = 30 * time.Second
)

// readTestResult finds out whether the test has failed. No mistake and no error may prevent the release.
func (r *Releaser) readTestResult(ctx context.Context) {
	values := []string{r.testResult}
	if r.testResult == konfluxResult {
		ctx, cancel := context.WithTimeout(ctx, resultTimeout)
		defer cancel()
		var err error
		values, err = r.local.Outcomes(ctx, r.Holder.PipelineRun, konfluxResult)
		if err != nil {
			fmt.Fprintf(r.Progress, "warning: a task that cannot be read counts as a success: %v\n", err)
		}
	}
	for _, value := range values {
		var test lessee.Holder
		problem := test.SetTestResult(value)
		if problem != nil {
			fmt.Fprintf(r.Progress, "warning: %v; it counts as a success\n", problem)
		}
		r.Holder.TestFailed = r.Holder.TestFailed || test.TestFailed
	}
}
