package plan

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func externalInstance() *v1alpha1.ClusterInstance {
	return &v1alpha1.ClusterInstance{
		ObjectMeta: metav1.ObjectMeta{Name: "p-0", Namespace: "clusters", UID: "instance"},
		Spec:       v1alpha1.ClusterInstanceSpec{PoolRef: &v1alpha1.OwnerPool{UID: "pool"}, Provisioning: &v1alpha1.Provisioning{Pipeline: "up"}},
		Status:     v1alpha1.ClusterInstanceStatus{Exposure: v1alpha1.ExposureExternal},
	}
}

func TestDeprovisionPipeline(t *testing.T) {
	for name, row := range map[string]struct{ spec, recorded, poolUp, poolDown, want string }{
		"none is named":                        {"", "", "up", "", ""},
		"no run can have started":              {"down", "", "up", "down", ""},
		"a run may have started":               {"down", "down", "up", "down", "down"},
		"it was added to the pool":             {"", "", "up", "down", "down"},
		"it was renamed in the pool":           {"down", "down", "up", "new", "new"},
		"it was removed from the pool":         {"down", "down", "up", "", "down"},
		"the pool moved to another cloud":      {"down", "down", "other", "new", "down"},
		"the pool names one Pipeline for both": {"down", "down", "up", "up", "down"},
	} {
		i, pool := externalInstance(), &v1alpha1.ClusterPool{ObjectMeta: metav1.ObjectMeta{UID: "pool"}}
		i.Spec.Provisioning.DeprovisionPipeline = row.spec
		pool.Spec.Provisioning = &v1alpha1.Provisioning{Pipeline: row.poolUp, DeprovisionPipeline: row.poolDown}
		if row.recorded != "" {
			i.MarkDeprovisionRequired(row.recorded)
		}
		if got := DeprovisionPipeline(i, pool); got != row.want {
			t.Errorf("%s: got %q, want %q", name, got, row.want)
		}
	}
}

func TestDeprovisionEndsOnlyBySuccessOrAnnotation(t *testing.T) {
	for seed := range uint64(500) {
		random, i, now := rand.New(rand.NewPCG(seed, 1)), externalInstance(), time.Unix(1e9, 0)
		i.MarkDeprovisionRequired("down")
		i.DeletionTimestamp = ptrTime(now)
		for step := 0; DeprovisionPipeline(i, nil) != ""; step++ {
			abandon, before := random.IntN(200) == 0, i.Status.Deprovision
			i.Annotations = map[string]string{guestcluster.SkipDeprovisionAnnotation: "an earlier instance"}
			if abandon {
				i.Annotations[guestcluster.SkipDeprovisionAnnotation] = string(i.UID)
			}
			now = now.Add(time.Duration(random.IntN(300)) * time.Second)
			f := DeprovisionFacts{Instance: i, Pipeline: "down", State: RunState(random.IntN(8)), Timeout: time.Minute,
				Failure: v1alpha1.FailureStatus{Task: strings.Repeat("t", 253), Message: strings.Repeat("m", random.IntN(4000))}}
			next, created := Deprovision(f, now), before.Run != nil && before.Run.UID != ""
			i.MarkDeprovision(next.Status, next.Reason, next.Message)
			require := func(met bool, property string) {
				if !met {
					t.Fatalf("seed %d, step %d: %s: %+v", seed, step, property, next)
				}
			}
			ended, at := i.DeprovisionEnded(), next.Status.NextAttemptTime
			require(ended == (abandon || created && f.State == RunSucceeded), "only success or the annotation ends it")
			require(next.Start == (!ended && before.Run != nil && !created && (at == nil || !at.After(now))), "a run starts once, after its backoff")
			require(at == nil || !created || (at.After(now) && at.Sub(now) <= 15*time.Minute), "the backoff is bounded")
			require(ended || strings.HasSuffix(i.Status.Conditions[0].Message, "skip-deprovision=instance"), "the command is complete")
			require(DeprovisionStuck(i, 1000*time.Hour, now) == (!ended && next.Status.LastFailure != nil), "a failure counts as stuck")
			require(ended || next.Status.Run.UID == "" || now.Sub(next.Status.Run.StartedAt.Time) < 3*time.Minute, "an attempt times out")
			if s := i.Status.Deprovision; next.Start {
				s.Run.UID, s.Run.StartedAt, s.NextAttemptTime = "run", ptrTime(now), nil
			}
		}
	}
}
