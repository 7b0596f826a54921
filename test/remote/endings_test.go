//go:build e2e

package remote

import (
	"context"
	"fmt"
	"time"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/test/internal/manual"
	"opdev.io/guestcluster/test/internal/remote"
	"opdev.io/guestcluster/test/rigtest"
)

// survives wants the example to end and to give its cluster back. forFinally replaces its timeouts.finally, unless it is nil.
func (t tenant) survives(mishap manual.Mishap, forFinally *metav1.Duration) {
	run, err := t.Example()
	noError(t.T, err)
	api := t.Tekton.TektonV1()
	pipeline, err := api.Pipelines(remote.Tenant).Get(t.Context(), run.Spec.PipelineRef.Name, metav1.GetOptions{})
	noError(t.T, err)
	mishap.Apply(&pipeline.Spec)
	run.Spec.PipelineRef, run.Spec.PipelineSpec = nil, &pipeline.Spec
	if forFinally != nil {
		run.Spec.Timeouts.Finally = forFinally
	}
	run, err = t.Create(t.Context(), run)
	noError(t.T, err)
	t.eventually("the end of the acquire", func(ctx context.Context) (bool, error) {
		live, err := api.PipelineRuns(remote.Tenant).Get(ctx, run.Name, metav1.GetOptions{})
		return err == nil && len(live.Status.ChildReferences) > 1, err
	})
	if mishap.Status != "" {
		t.setStatus(run, mishap.Status)
	}
	ended := func(ctx context.Context) (bool, string, error) {
		live, err := api.PipelineRuns(remote.Tenant).Get(ctx, run.Name, metav1.GetOptions{})
		if err != nil {
			return false, "", err
		}
		lease, err := t.Lease(ctx, run)
		givenBack := apierrors.IsNotFound(err) || (err == nil && !lease.Wanted())
		return live.IsDone() && givenBack, fmt.Sprint(live.Status.Conditions, "; the lease has ended: ", givenBack), nil
	}
	noError(t.T, rigtest.Wait(t.Context(), "the end of the run and of its lease", manual.EndsWithin, ended))
}

// Tekton stops both finally tasks, and retries neither.
func (t tenant) slowCollector() {
	hang := func(p *pipelinev1.PipelineSpec) {
		p.Finally[0].TaskSpec.Steps[0].Command = []string{"sleep", "3600"}
		for n := range p.Finally {
			p.Finally[n].Timeout = nil
		}
	}
	t.survives(manual.Mishap{Apply: hang}, &metav1.Duration{Duration: 30 * time.Second})
}
