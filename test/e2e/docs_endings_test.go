//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/manual"
	"opdev.io/guestcluster/test/rigtest"
)

// The README prints an excerpt of the manual's run.
func TestDocumentedRunsSurviveMishaps(t *testing.T) {
	ns := documentedNamespace(t)
	// These two depend on the documented finally task. everyWayARunEnds covers the other endings.
	mishaps := slices.DeleteFunc(manual.Mishaps(), func(m manual.Mishap) bool {
		return m.Name != "a failed acquire" && m.Name != "a cancel with finally"
	})
	if len(mishaps) != 2 {
		t.Fatalf("found %d of the two mishaps", len(mishaps))
	}
	for name, manifest := range map[string]string{
		"the printed run":  leaseDocs(t, "Lease from a pipeline", "yaml", ns),
		"with a workspace": forQuickstart(example(t, "leases/workspace-run.yaml", ns), ns),
	} {
		// This image has a shell and kubectl.
		manifest = strings.ReplaceAll(manifest, rig.GuestImage, "ghcr.io/fluxcd/flux-cli:v2.7.2")
		for _, mishap := range mishaps {
			t.Run(name+"/"+mishap.Name, func(t *testing.T) { survives(t, manifest, mishap) })
		}
	}
}

func survives(t *testing.T, manifest string, mishap manual.Mishap) {
	run := &pipelinev1.PipelineRun{}
	noError(t, yaml.UnmarshalStrict([]byte(manifest), run))
	mishap.Apply(run.Spec.PipelineSpec)
	runs := rig.Tekton.TektonV1().PipelineRuns(run.Namespace)
	run, err := runs.Create(t.Context(), run, metav1.CreateOptions{})
	noError(t, err)
	await := func(what string, limit time.Duration, done func() bool) {
		noError(t, rigtest.Wait(t.Context(), what, limit, func(ctx context.Context) (bool, string, error) {
			live, err := runs.Get(ctx, run.Name, metav1.GetOptions{})
			if err == nil {
				run = live
			}
			return done(), fmt.Sprint(run.Status.Conditions, leaseTexts(ctx, run.Namespace)), err
		}))
	}
	await("the end of the acquire", 6*time.Minute, func() bool { return len(run.Status.ChildReferences) > 1 })
	if mishap.Status != "" {
		setStatus(mishap.Status)(t, run)
	}
	await("the end of the run and of its lease", manual.EndsWithin, func() bool {
		leases, err := rig.Guest.GuestclusterV1alpha1().ClusterLeases(run.Namespace).List(t.Context(), metav1.ListOptions{})
		goesOn := func(l v1alpha1.ClusterLease) bool { return l.Wanted() }
		return run.IsDone() && err == nil && !slices.ContainsFunc(leases.Items, goesOn)
	})
	if run.IsSuccessful() {
		t.Error("the run has passed")
	}
}
