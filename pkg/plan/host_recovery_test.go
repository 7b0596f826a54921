package plan

import (
	"strings"
	"testing"

	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

var listedLeftovers = &v1alpha1.HostProblem{Reason: v1alpha1.ReasonVerificationFailed, DifferencesID: "0123456789abcdef"}

func TestAcceptingTheReportedDifferences(t *testing.T) {
	forced := func(f *HostFacts) { f.Host.Spec.Reset.Mode = v1alpha1.HostResetForce }
	id, reported := listedLeftovers.DifferencesID, resetReports(listedLeftovers)
	for name, tt := range map[string]struct {
		facts      HostFacts
		key, value string
		// mode is empty for a refusal.
		mode     v1alpha1.HostResetMode
		accepted string
	}{
		"the ID":                {hostAfter(reported), "accept-state", id, v1alpha1.HostResetNormal, id},
		"after a forced reset":  {hostAfter(reported, forced), "accept-state", id, v1alpha1.HostResetForce, id},
		"the machine-id":        {hostAfter(reported), "accept-state", "h0000", v1alpha1.HostResetAcceptState, ""},
		"another ID":            {hostAfter(reported), "accept-state", "fedcba9876543210", "", ""},
		"no ID":                 {hostAfter(resetReports(leftovers)), "accept-state", "", "", ""},
		"the ID to force":       {hostAfter(reported), "force-reset", id, "", ""},
		"the ID after restore":  {hostAfter(reported, hostRestored), "accept-state", id, "", ""},
		"the ID during a reset": {hostAfter(hostReleased), "accept-state", id, "", ""},
		"a retry accepts none": {hostAfter(reported, func(f *HostFacts) { f.Host.Spec.Reset.AcceptedDifferences = id }),
			"retry-reset", "h0000", v1alpha1.HostResetNormal, ""},
	} {
		tt.facts.Host.Annotations = map[string]string{guestcluster.GroupName + "/" + tt.key: tt.value}
		action := tt.facts.Action()
		reset := action.Host.Spec.Reset
		if (action.Refused != nil) != (tt.mode == "") || reset.AcceptedDifferences != tt.accepted || (tt.mode != "" && (reset.Mode != tt.mode || reset.Failure != nil)) {
			t.Errorf("%s: %+v, refused: %v", name, reset, action.Refused)
		}
	}
}

func TestQuarantineMessagesEndWithTheCommand(t *testing.T) {
	reboot := func(policy v1alpha1.HostRebootPolicy) hostChange {
		return func(f *HostFacts) { f.Inventory.Spec.Reset = &v1alpha1.HostResetPolicy{Reboot: policy} }
	}
	for name, tt := range map[string]struct {
		problem *v1alpha1.HostProblem
		change  hostChange
		flags   string
		hint    bool
	}{
		"differences":      {listedLeftovers, func(*HostFacts) {}, "", true},
		"an empty policy":  {listedLeftovers, reboot(""), "", true},
		"already rebooted": {listedLeftovers, reboot(v1alpha1.HostRebootOnDifference), "", false},
		"no baseline":      {leftovers, reboot(""), "", false},
		"unreachable":      {&v1alpha1.HostProblem{Reason: v1alpha1.ReasonHostUnreachable}, reboot(""), "", false},
		"reinstalled":      {&v1alpha1.HostProblem{Reason: v1alpha1.ReasonMachineIDChanged}, reboot(""), " --accept", false},
		"another key":      {otherKey, reboot(""), " --accept-host-key " + changedFingerprint, false},
		"another claim":    {otherClaim, reboot(""), " --force-reset", false},
		"restored":         {leftovers, hostRestored, " --force-reset", false},
	} {
		long := *tt.problem
		long.Message = strings.Repeat("m", 1024)
		f := hostAfter(hostReleased)
		f.Host = f.EndReset(&hostjob.Report{Problem: &long}, "", false, hostNow)
		f.Host.Namespace, f.Host.Name = strings.Repeat("n", 63), hostName(strings.Repeat("i", 63), f.Host.Spec.SSHAddress)
		tt.change(&f)
		state := f.State()
		f.Host.MarkPhase(state.Phase, state.Reason, state.Message)
		got := hostReady(f.Host).Message
		if !strings.HasSuffix(got, "kubectl guestcluster recover -n "+f.Host.Namespace+" "+f.Host.Name+tt.flags) || strings.Contains(got, "reboot: OnDifference") != tt.hint {
			t.Errorf("%s: %s", name, strings.TrimLeft(got, "m"))
		}
	}
}
