package plan

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestSetupAcceptsOnlySuccessAndRetriesOnlyLostRuns(t *testing.T) {
	random, start := rand.New(rand.NewPCG(1, 2)), time.Unix(1e9, 0)
	for range 5000 {
		f := RunFacts{State: RunState(random.IntN(8)), Attempt: random.Int32N(3), HandedOff: random.IntN(2) == 0, StartedAt: start, Timeout: time.Hour}
		elapsed := time.Duration(random.IntN(90)) * time.Minute
		next := SetupRun(f, start.Add(elapsed))
		lost := f.State == RunMissing || f.State == RunCancelled || f.State == RunInterrupted
		if (next.Step == RunAccept) != (f.State == RunSucceeded) ||
			(next.Step == RunRetry) != (lost && f.Attempt < 2 && elapsed < f.Timeout) ||
			(next.Step == RunFail) != (next.Reason == v1alpha1.ReasonSetupFailed || next.Reason == v1alpha1.ReasonSetupTimeout) {
			t.Fatalf("%+v after %s: %+v", f, elapsed, next)
		}
	}
}

func TestSetupIsPartOfTheTemplateHash(t *testing.T) {
	seen := map[string]bool{}
	for _, setup := range []*v1alpha1.SetupPipeline{nil, {Pipeline: "a"}, {Pipeline: "b"}, {Pipeline: "b", Params: map[string]v1alpha1.ParamValue{"v": "2"}}} {
		hash, err := TemplateHash(&v1alpha1.ClusterPool{Spec: v1alpha1.ClusterPoolSpec{Template: v1alpha1.ClusterTemplate{Setup: setup}}})
		if err != nil || seen[hash] {
			t.Errorf("%+v: hash %s, %v", setup, hash, err)
		}
		seen[hash] = true
	}
}

func TestExternalExposureRejectsSourceRanges(t *testing.T) {
	template := &v1alpha1.ClusterTemplate{Exposure: &v1alpha1.Exposure{Type: v1alpha1.ExposureExternal}, AllowedSourceRanges: []string{"192.0.2.0/24"}}
	if got := TemplateProblem(v1alpha1.TypeCustom, template); !strings.Contains(got, "has no effect") {
		t.Errorf("got %q", got)
	}
}
