package plan

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// stranger adds a Host of another namespace with the same machine-id.
func stranger(changes ...func(*v1alpha1.Host)) hostChange {
	return twinNamed("a-secret", func(h *v1alpha1.Host) {
		h.Namespace, h.UID = "a-secret", "stranger"
		for _, change := range changes {
			change(h)
		}
	})
}

func forceReset(f HostFacts) error {
	f.Host = f.Host.DeepCopy()
	f.Host.Annotations = map[string]string{guestcluster.ForceResetAnnotation: f.Host.Spec.MachineID}
	return f.Action().Refused
}

func TestHostsOfOtherNamespacesDecideNothing(t *testing.T) {
	own := []hostChange{func(*HostFacts) {}, hostClaimed, hostReleased, hostLost, checkReports(otherClaim), resetReports(otherClaim), resetReports(leftovers)}
	writes := []func(*v1alpha1.Host){
		rebooted, cloned,
		func(h *v1alpha1.Host) { claimFor(h, "x") },
		func(h *v1alpha1.Host) { h.Spec.Claim = otherClaim.Claim },
		func(h *v1alpha1.Host) { h.CreationTimestamp = metav1.NewTime(time.Time{}.Add(-time.Hour)) },
	}
	decisions := func(f HostFacts) []any {
		wait, checked := f.nextCheck(hostNow)
		return []any{f.State(), f.Duplicate(), f.CheckTarget(), f.Deletable(), wait, checked, forceReset(f) == nil, f.Record(hostjob.Report{}, hostNow)}
	}
	for seed := range uint64(300) {
		random := rand.New(rand.NewPCG(seed, 0))
		f := hostAfter(func(f *HostFacts) { f.Inventory.Spec.RegenerateMachineID = true }, checkReports(nil), own[random.IntN(len(own))])
		alone := decisions(f)
		for range 1 + random.IntN(3) {
			stranger(writes[random.IntN(len(writes))], writes[random.IntN(len(writes))])(&f)
		}
		if diff := cmp.Diff(alone, decisions(f)); diff != "" {
			t.Fatalf("seed %d: %s", seed, diff)
		}
	}
}

func TestSharedMachineWarning(t *testing.T) {
	for name, tt := range map[string]struct {
		facts HostFacts
		want  bool
	}{
		"another namespace reports the machine": {hostAfter(stranger(rebooted)), true},
		"another namespace has a clone":         {hostAfter(stranger(cloned)), false},
		"another namespace patched its Host":    {hostAfter(stranger(func(h *v1alpha1.Host) { h.Status.NodeInfo = nil })), false},
		"this Host was patched to look for it":  {hostAfter(stranger(), func(f *HostFacts) { f.Host.Status.NodeInfo.MachineID = "own" }), false},
		"its own namespace lists it twice":      {hostAfter(twinNamed("z", rebooted)), false},
	} {
		if got := tt.facts.SharedMachine(); (got != "") != tt.want || strings.Contains(got, "a-secret") {
			t.Errorf("%s: %q", name, got)
		}
	}
}

func TestAnotherNamespacesClusterIsNotDestroyed(t *testing.T) {
	occupied := &v1alpha1.HostProblem{Reason: v1alpha1.ReasonHostOccupied, Claim: &v1alpha1.HostClaim{HostUID: "stranger", ConsumerUID: "x"}}
	for _, report := range []hostChange{checkReports(occupied), resetReports(occupied)} {
		f := hostAfter(report, stranger(func(h *v1alpha1.Host) { claimFor(h, "x") }))
		err, message := forceReset(f), f.State().Message
		if err == nil || strings.Contains(err.Error()+message, "a-secret") || strings.Contains(message, "force-reset") {
			t.Errorf("force-reset: %v; the Host reports %q", err, message)
		}
	}
}

func TestAResetThatFindsAnotherClaimIsRepeated(t *testing.T) {
	ends := func(report *hostjob.Report) hostChange {
		return func(f *HostFacts) { f.Host = f.EndReset(report, "", false, hostNow) }
	}
	finds := func(p *v1alpha1.HostProblem) hostChange { return ends(&hostjob.Report{Problem: p}) }
	first, unreachable := resetReports(otherClaim), &v1alpha1.HostProblem{Reason: v1alpha1.ReasonHostUnreachable}
	for name, tt := range map[string]struct {
		facts HostFacts
		phase v1alpha1.HostPhase
		after time.Duration
	}{
		"once":                      {hostAfter(first), v1alpha1.HostQuarantined, 15 * time.Second},
		"twice":                     {hostAfter(first, finds(otherClaim)), v1alpha1.HostQuarantined, 30 * time.Second},
		"then the host reboots":     {hostAfter(first, finds(unreachable)), v1alpha1.HostQuarantined, 30 * time.Second},
		"then runs are lost":        {hostAfter(first, ends(nil), ends(nil), ends(nil)), v1alpha1.HostQuarantined, 2 * time.Minute},
		"then it passes":            {hostAfter(first, finds(nil)), v1alpha1.HostAvailable, 0},
		"then it finds leftovers":   {hostAfter(first, finds(leftovers)), v1alpha1.HostQuarantined, 0},
		"not while paused":          {hostAfter(first, func(f *HostFacts) { f.Host.Spec.Paused = true }), v1alpha1.HostQuarantined, 0},
		"not after a restore":       {hostAfter(first, hostRestored), v1alpha1.HostQuarantined, 0},
		"not without an inventory":  {hostAfter(first, func(f *HostFacts) { f.Inventory = nil }), v1alpha1.HostQuarantined, 0},
		"not for other Kubernetes":  {hostAfter(resetReports(&v1alpha1.HostProblem{Reason: v1alpha1.ReasonHostOccupied})), v1alpha1.HostQuarantined, 0},
		"not if the reset is force": {hostAfter(hostClaimed, func(f *HostFacts) { f.Host.RequestReset(v1alpha1.HostResetForce) }, finds(otherClaim)), v1alpha1.HostQuarantined, 0},
	} {
		after, repeated := tt.facts.NextReset(hostNow)
		if phase := tt.facts.State().Phase; phase != tt.phase || after != tt.after || repeated != (tt.after > 0) {
			t.Errorf("%s: %s, repeated %t after %s", name, phase, repeated, after)
		}
	}
}

func TestOnlyANormalResetThatNeverConnectedIsRepeated(t *testing.T) {
	ends := func(report *hostjob.Report) hostChange {
		return func(f *HostFacts) { f.Host = f.EndReset(report, "", false, hostNow) }
	}
	problem := func(reason v1alpha1.Reason) *v1alpha1.HostProblem { return &v1alpha1.HostProblem{Reason: reason} }
	down := ends(&hostjob.Report{Problem: problem(v1alpha1.ReasonHostUnreachable)})
	cut := ends(&hostjob.Report{Problem: problem(v1alpha1.ReasonHostUnreachable), NodeInfo: &v1alpha1.HostNodeInfo{}})
	request := func(mode v1alpha1.HostResetMode) hostChange { return func(f *HostFacts) { f.Host.RequestReset(mode) } }
	for name, tt := range map[string]struct {
		changes []hostChange
		after   time.Duration
	}{
		"once":                     {[]hostChange{down}, 15 * time.Second},
		"twice":                    {[]hostChange{down, down}, 30 * time.Second},
		"then a run is lost":       {[]hostChange{down, ends(nil)}, 15 * time.Second},
		"then three are lost":      {[]hostChange{down, ends(nil), ends(nil), ends(nil)}, 0},
		"it lost its connection":   {[]hostChange{cut}, 0},
		"then it loses one":        {[]hostChange{down, cut}, 0},
		"then a rejected password": {[]hostChange{down, ends(&hostjob.Report{Problem: problem(v1alpha1.ReasonAuthenticationFailed)})}, 0},
		"then a changed key":       {[]hostChange{down, ends(&hostjob.Report{Problem: problem(v1alpha1.ReasonHostKeyChanged)})}, 0},
		"forced":                   {[]hostChange{request(v1alpha1.HostResetForce), down}, 0},
		"accepting":                {[]hostChange{request(v1alpha1.HostResetAcceptState), down}, 0},
		"restored":                 {[]hostChange{down, hostRestored}, 0},
	} {
		facts := hostAfter(append([]hostChange{hostReleased}, tt.changes...)...)
		after, repeated := facts.NextReset(hostNow)
		state := facts.State()
		if state.Phase != v1alpha1.HostQuarantined || after != tt.after {
			t.Errorf("%s: %s, repeated after %s", name, state.Phase, after)
		}
		if repeated != (tt.after > 0) || strings.Contains(state.Message, "is repeated") != repeated {
			t.Errorf("%s: repeated is %t, with the message %q", name, repeated, state.Message)
		}
	}
}
