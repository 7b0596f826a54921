package plan

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestGuest(t *testing.T) {
	rows := map[string]struct {
		facts  GuestFacts
		step   GuestStep
		reason v1alpha1.Reason
	}{
		"a machine that runs is left alone":               {GuestFacts{Running: "m1"}, GuestRuns, ""},
		"an unreachable one that runs is the probe's":     {GuestFacts{Running: "m1", Reason: v1alpha1.ReasonGuestAPIUnreachable}, GuestRuns, ""},
		"a deleted one is lost":                           {GuestFacts{Gone: "VirtualMachine vm", Running: "m1"}, GuestGiveUp, v1alpha1.ReasonGuestLost},
		"one without its disk is lost, halted or not":     {GuestFacts{Gone: "PersistentVolumeClaim vm", Halted: true}, GuestGiveUp, v1alpha1.ReasonGuestLost},
		"a halted one is started":                         {GuestFacts{Halted: true}, GuestStart, v1alpha1.ReasonGuestStopped},
		"a halted one is started before it went down":     {GuestFacts{Halted: true, Running: "m1"}, GuestStart, v1alpha1.ReasonGuestStopped},
		"one that ended is awaited":                       {GuestFacts{}, GuestDown, v1alpha1.ReasonGuestStopped},
		"a new one is recorded":                           {GuestFacts{Running: "m2"}, GuestAdopt, v1alpha1.ReasonGuestRestarted},
		"a restarted spare is replaced":                   {GuestFacts{Running: "m2", Spare: true}, GuestGiveUp, v1alpha1.ReasonGuestRestarted},
		"a paused one ails":                               {GuestFacts{Running: "m1", Paused: "IO error"}, GuestAils, v1alpha1.ReasonGuestPaused},
		"a new one is awaited until a probe is good":      {GuestFacts{Running: "m1", Reason: v1alpha1.ReasonGuestRestarted}, GuestAwait, v1alpha1.ReasonGuestRestarted},
		"one that goes on after a pause is awaited too":   {GuestFacts{Running: "m1", Reason: v1alpha1.ReasonGuestPaused}, GuestAwait, v1alpha1.ReasonGuestRestarted},
		"one that never went down is awaited as new ones": {GuestFacts{Running: "m1", Reason: v1alpha1.ReasonGuestStopped}, GuestAwait, v1alpha1.ReasonGuestRestarted},
	}
	for name, row := range rows {
		t.Run(name, func(t *testing.T) {
			row.facts.Known, row.facts.Name = "m1", "vm"
			got := Guest(row.facts)
			if got.Step != row.step || got.Reason != row.reason || (row.reason != "" && !strings.Contains(got.Message, " vm ")) {
				t.Errorf("got %+v", got)
			}
			if down := row.step == GuestStart || row.step == GuestDown || row.step == GuestAils; got.Down() != down {
				t.Errorf("down is %t", got.Down())
			}
		})
	}
}

func TestRecovering(t *testing.T) {
	for name, row := range map[string]struct {
		vmi    types.UID
		claim  *v1alpha1.ClaimReference
		reason v1alpha1.Reason
		misses int
		want   bool
	}{
		"a healthy spare":                   {vmi: "m1"},
		"a spare that missed a probe":       {vmi: "m1", misses: 1, want: true},
		"an unreachable spare":              {vmi: "m1", reason: v1alpha1.ReasonProbeHeld, want: true},
		"a cluster without a VM":            {misses: 1},
		"a leased one that was unreachable": {vmi: "m1", claim: &v1alpha1.ClaimReference{}, reason: v1alpha1.ReasonGuestAPIUnreachable, misses: 3},
		"a leased one that restarted":       {vmi: "m1", claim: &v1alpha1.ClaimReference{}, reason: v1alpha1.ReasonGuestRestarted, want: true},
	} {
		i := &v1alpha1.ClusterInstance{Spec: v1alpha1.ClusterInstanceSpec{ClaimRef: row.claim, PoolRef: &v1alpha1.OwnerPool{UID: "pool"}}}
		i.MarkMachine(row.vmi)
		i.MarkProvisioned("4.22.7")
		i.MarkReachable(metav1.Now())
		if row.reason != "" {
			i.MarkUnreachable(row.reason, "")
		}
		if got := Recovering(i, row.misses); got != row.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}
