package plan

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/base/crcbundle"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

var stallStart = time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)

func requestedByA(b *v1alpha1.CRCBundle) {
	metav1.SetMetaDataLabel(&b.ObjectMeta, crcbundle.RequestedByLabel, "a")
}

// attemptIs reports a state as the controller does. A stall that it begins has the time stallStart.
func attemptIs(attempt int32, reason v1alpha1.Reason) func(*v1alpha1.CRCBundle) {
	return func(b *v1alpha1.CRCBundle) {
		b.MarkRun(v1alpha1.RunStatus{Name: b.RunName(attempt), Attempt: attempt})
		b.MarkWaiting(reason, "")
		TrackBundleStall(b)
		if c := meta.FindStatusCondition(b.Status.Conditions, v1alpha1.ConditionProgressing); c != nil {
			c.LastTransitionTime.Time = stallStart
		}
	}
}

func TestBundleTurn(t *testing.T) {
	blocked := attemptIs(0, v1alpha1.ReasonRunBlocked)
	failed := func(b *v1alpha1.CRCBundle) { b.MarkFailed(v1alpha1.FailureStatus{}, ""); TrackBundleStall(b) }
	lost := func(b *v1alpha1.CRCBundle) { b.MarkLost("", metav1.Time{}); TrackBundleStall(b) }
	taken := BundleSettings{StorageClassName: "fast"}.TakeTurn(bundle(requestedByA, blocked), "b")
	for name, tt := range map[string]struct {
		bundle    *v1alpha1.CRCBundle
		namespace string
		want      time.Duration
	}{
		"another namespace":              {bundle(requestedByA, blocked), "b", 2 * time.Minute},
		"the namespace that created it":  {bundle(requestedByA, blocked), "a", 4 * time.Minute},
		"it was blocked and then failed": {bundle(requestedByA, blocked, failed), "b", 2 * time.Minute},
		"it runs":                        {bundle(requestedByA, blocked, attemptIs(0, v1alpha1.ReasonBundlePreparing)), "b", 0},
		"another attempt has started":    {bundle(requestedByA, blocked, attemptIs(1, v1alpha1.ReasonBundlePreparing)), "b", 0},
		"it was Ready":                   {bundle(requestedByA, blocked, lost), "b", 0},
		"an administrator created it":    {bundle(blocked), "b", 0},
		"an administrator's run":         {bundle(requestedByA, blocked, func(b *v1alpha1.CRCBundle) { b.Status.Run.Name = "by-hand" }), "b", 0},
		"a turn was just taken":          {taken, "c", 0},
		"its spec has just changed":      {bundle(requestedByA, blocked, func(b *v1alpha1.CRCBundle) { b.Generation++ }), "b", 0},
	} {
		if wait, ok := BundleTurn(tt.bundle, tt.namespace, stallStart); wait != tt.want || ok != (tt.want > 0) {
			t.Errorf("%s: %s, %t; want %s", name, wait, ok, tt.want)
		}
	}
}

func TestRefusedRunsAreOneStall(t *testing.T) {
	b := bundle(attemptIs(0, v1alpha1.ReasonRunBlocked), attemptIs(1, v1alpha1.ReasonBundlePreparing))
	if !meta.IsStatusConditionFalse(b.Status.Conditions, v1alpha1.ConditionProgressing) {
		t.Error("the stall ended with the next attempt")
	}
	b.Status.Progress = "1%"
	if TrackBundleStall(b); meta.FindStatusCondition(b.Status.Conditions, v1alpha1.ConditionProgressing) != nil {
		t.Error("the stall outlasts the start of the download")
	}
}

// Others always have new wrong settings, and win every tie.
func TestEveryNamespaceGetsItsTurn(t *testing.T) {
	for seed := range uint64(50) {
		random := rand.New(rand.NewPCG(seed, 0))
		others, arrival := 1+random.IntN(5), random.IntN(10)
		b := bundle(requestedByA, attemptIs(0, v1alpha1.ReasonRunBlocked))
		for turn := 0; ; turn++ {
			winner, least := "", time.Duration(0)
			for _, namespace := range append([]string{"a", "b", "c", "d", "e"}[:others], "correct") {
				wait, ok := BundleTurn(b, namespace, stallStart)
				if ok && (winner == "" || wait < least) && (namespace != "correct" || turn >= arrival) {
					winner, least = namespace, wait
				}
			}
			if winner == "correct" {
				break
			}
			if winner == "" || turn >= arrival+others {
				t.Fatalf("seed %d: no turn after %q", seed, b.Annotations[crcbundle.RetriedByAnnotation])
			}
			settings := BundleSettings{StorageClassName: fmt.Sprint("wrong-", turn)}
			b = settings.TakeTurn(b, winner)
			if b = NextBundleSettings(b).Apply(b); settings.TakeTurn(b, winner) != nil {
				t.Fatalf("seed %d: the same settings are tried again", seed)
			}
		}
	}
}

func TestCreatedByPool(t *testing.T) {
	released := func(b *v1alpha1.CRCBundle) {
		metav1.SetMetaDataLabel(&b.ObjectMeta, guestcluster.ManagedByLabel, guestcluster.ManagedBy)
	}
	byHand := func(b *v1alpha1.CRCBundle) { b.MarkRun(v1alpha1.RunStatus{Name: "by-hand"}) }
	for n, b := range []*v1alpha1.CRCBundle{bundle(requestedByA), bundle(released, attemptIs(0, v1alpha1.ReasonBundleExpired)), bundle(), bundle(released, byHand)} {
		if got := CreatedByPool(b); got != (n < 2) {
			t.Errorf("case %d: %t", n, got)
		}
	}
}
