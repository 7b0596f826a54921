package plan

import (
	"fmt"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"

	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// A public key, and the fingerprint that ssh-keygen -l prints for it.
const (
	changedKey         = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIDiBqwCZg7EuVgJCE0hffrqT8/DkEC6uplyAx3mrpvU1"
	changedFingerprint = "SHA256:9jjQAi1QLGwXREtI9mjnArxHnMOoqnkernX2wzJICGE"
)

type hostChange func(*HostFacts)

func hostAfter(changes ...hostChange) HostFacts {
	f := availableFacts()
	for _, change := range changes {
		change(&f)
	}
	return f
}

func hostClaimed(f *HostFacts)  { claimFor(f.Host, "a") }
func hostLost(f *HostFacts)     { hostClaimed(f); f.ConsumerGone = true }
func hostRestored(f *HostFacts) { f.Host.UID, f.Host.Status = "restored", v1alpha1.HostStatus{} }
func resetRunLost(f *HostFacts) { f.Host = f.EndReset(nil, "pod deleted", false, hostNow) }

func hostReleased(f *HostFacts) {
	hostClaimed(f)
	f.Host.RequestReset(v1alpha1.HostResetNormal)
	f.Host.Status.ResetRequestTime = ptrTime(hostNow)
}

func checkReports(p *v1alpha1.HostProblem) hostChange {
	return func(f *HostFacts) { f.Host = f.Record(hostjob.Report{ID: "next", Problem: p}, hostNow) }
}

func resetReports(p *v1alpha1.HostProblem) hostChange {
	return func(f *HostFacts) {
		hostReleased(f)
		f.Host = f.EndReset(&hostjob.Report{Problem: p}, "", false, hostNow)
	}
}

// twinNamed adds a Host with the same machine-id. Of two equally old Hosts, the first name wins.
func twinNamed(name string, change func(*v1alpha1.Host)) hostChange {
	return func(f *HostFacts) {
		twin := availableFacts().Host
		twin.Name = name
		change(twin)
		f.SameMachineID = append(f.SameMachineID, twin)
	}
}

var (
	leftovers   = &v1alpha1.HostProblem{Reason: v1alpha1.ReasonVerificationFailed}
	otherKey    = &v1alpha1.HostProblem{Reason: v1alpha1.ReasonHostKeyChanged, PresentedKey: changedKey}
	otherClaim  = &v1alpha1.HostProblem{Reason: v1alpha1.ReasonHostOccupied, Claim: &v1alpha1.HostClaim{ConsumerUID: "other"}}
	rebooted    = func(h *v1alpha1.Host) { h.Status.NodeInfo.BootID = "other" }
	cloned      = func(h *v1alpha1.Host) { rebooted(h); h.Status.NodeInfo.InternalIP = "other" }
	twinClaimed = twinNamed("z", func(h *v1alpha1.Host) { h.Spec.Claim = otherClaim.Claim })
)

// cloneClaimed adds a claimed Host with the same machine-id, but another boot ID and address.
func cloneClaimed(f *HostFacts) {
	twinNamed("z", func(h *v1alpha1.Host) { cloned(h); h.Spec.Claim = otherClaim.Claim })(f)
}

func resetAsksForACheck(f *HostFacts) {
	f.Host = f.EndReset(&hostjob.Report{Recheck: true}, "", false, hostNow)
}

func TestHostState(t *testing.T) {
	for name, tt := range map[string]struct {
		facts     HostFacts
		want      string
		deletable bool
	}{
		"checked":               {hostAfter(), "Available HostAvailable", true},
		"other credentials":     {hostAfter(func(f *HostFacts) { f.Inventory.Spec.CredentialsRef.Name = "new" }), "Checking HostChecking", true},
		"created by a user":     {hostAfter(func(f *HostFacts) { f.Host.OwnerReferences = nil }), "Unavailable ForeignObject", true},
		"listed twice":          {hostAfter(twinNamed("a", rebooted)), "Unavailable DuplicateHost", true},
		"listed first":          {hostAfter(twinNamed("z", rebooted)), "Available HostAvailable", true},
		"its twin is in use":    {hostAfter(twinClaimed, checkReports(otherClaim)), "Unavailable DuplicateHost", true},
		"a clone":               {hostAfter(twinNamed("a", cloned)), "Unavailable DuplicateMachineID", true},
		"a clone of one in use": {hostAfter(cloneClaimed), "Unavailable DuplicateMachineID", true},
		"in use, and moved":     {hostAfter(cloneClaimed, checkReports(otherClaim)), "Unavailable DuplicateHost", true},
		"claimed":               {hostAfter(hostClaimed), "InUse HostInUse", false},
		"consumer vanished":     {hostAfter(hostLost), "Quarantined ConsumerLost", true},
		"consumerRef removed":   {hostAfter(hostClaimed, func(f *HostFacts) { f.Host.Spec.ConsumerRef = nil }), "Quarantined ConsumerLost", true},
		"released":              {hostAfter(hostReleased), "Resetting HostResetting", false},
		"released and paused":   {hostAfter(hostReleased, func(f *HostFacts) { f.Host.Spec.Paused = true }), "Resetting HostPaused", false},
		"released and restored": {hostAfter(hostReleased, hostRestored), "Quarantined ConsumerLost", true},
		"reset passed":          {hostAfter(resetReports(nil)), "Available HostAvailable", true},
		"reset, but unfit":      {hostAfter(hostReleased, resetAsksForACheck), "Checking HostChecking", true},
		"reset failed":          {hostAfter(resetReports(leftovers)), "Quarantined VerificationFailed", true},
		"draining":              {hostAfter(hostClaimed, hostDrained), "InUse HostDraining", false},
		"released and draining": {hostAfter(hostReleased, hostDrained), "Resetting HostResetting", false},
		"drained":               {hostAfter(hostDrained, resetReports(nil)), "Unavailable HostDrained", true},
		"drained and paused":    {hostAfter(hostDrained, func(f *HostFacts) { f.Host.Spec.Paused = true }), "Unavailable HostDrained", true},
		"drained, reset failed": {hostAfter(hostDrained, resetReports(leftovers)), "Quarantined VerificationFailed", true},
		"uncordoned":            {hostAfter(func(f *HostFacts) { f.Host.ExpireCheck() }), "Checking HostChecking", true},
		"two runs lost":         {hostAfter(hostReleased, resetRunLost, resetRunLost), "Resetting HostResetting", false},
		"three runs lost":       {hostAfter(hostReleased, resetRunLost, resetRunLost, resetRunLost), "Quarantined ResetFailed", true},
		"reset timed out":       {hostAfter(hostReleased, func(f *HostFacts) { f.Host = f.EndReset(nil, "", true, hostNow) }), "Quarantined ResetFailed", true},
	} {
		state := tt.facts.State()
		if got := fmt.Sprint(state.Phase, " ", state.Reason); got != tt.want || tt.facts.Deletable() != tt.deletable {
			t.Errorf("%s: %s, deletable %t; want %s, %t", name, got, tt.facts.Deletable(), tt.want, tt.deletable)
		}
	}
}

func TestHostAnnotations(t *testing.T) {
	const id, refused = "h0000", ""
	for name, tt := range map[string]struct {
		facts            HostFacts
		key, value, want string
	}{
		"retry":                       {hostAfter(resetReports(leftovers)), "retry-reset", id, "Resetting Normal a"},
		"retry on another machine":    {hostAfter(resetReports(leftovers)), "retry-reset", "true", refused},
		"retry without a release":     {hostAfter(hostLost), "retry-reset", id, refused},
		"retry after a restore":       {hostAfter(hostReleased, hostRestored), "retry-reset", id, refused},
		"force from a backup":         {hostAfter(hostLost, hostRestored), "force-reset", id, refused},
		"accept from a backup":        {hostAfter(resetReports(leftovers), hostRestored), "accept-state", id, refused},
		"accept":                      {hostAfter(resetReports(leftovers)), "accept-state", id, "Resetting AcceptState a"},
		"force a lost host":           {hostAfter(hostLost), "force-reset", id, "Resetting Force a"},
		"force an earlier claim":      {hostAfter(checkReports(otherClaim)), "force-reset", id, "Resetting Force other"},
		"force a host in use":         {hostAfter(hostClaimed), "force-reset", id, refused},
		"force foreign Kubernetes":    {hostAfter(checkReports(&v1alpha1.HostProblem{Reason: v1alpha1.ReasonHostOccupied})), "force-reset", id, refused},
		"force another Host's claim":  {hostAfter(resetReports(otherClaim), twinClaimed), "force-reset", id, refused},
		"accept a key":                {hostAfter(checkReports(otherKey)), "accept-host-key", changedFingerprint, "Checking"},
		"accept a key during a reset": {hostAfter(resetReports(otherKey)), "accept-host-key", changedFingerprint, "Resetting Normal a"},
		"accept another key":          {hostAfter(checkReports(otherKey)), "accept-host-key", "SHA256:other", refused},
		"accept no key":               {hostAfter(), "accept-host-key", "", refused},
		"recheck a drained host":      {hostAfter(hostDrained), "recheck", "", refused},
		"recheck":                     {hostAfter(), "recheck", "", "Checking"},
	} {
		f := tt.facts
		f.Host.Annotations = map[string]string{guestcluster.GroupName + "/" + tt.key: tt.value}
		action := f.Action()
		if len(action.Host.Annotations) > 0 {
			t.Errorf("%s: the annotation stays", name)
		}
		got := refused
		if action.Refused == nil || !equality.Semantic.DeepEqual(f.Host.Spec, action.Host.Spec) {
			f.Host = action.Host
			if got = string(f.State().Phase); f.Host.Spec.Reset != nil {
				got += fmt.Sprint(" ", f.Host.Spec.Reset.Mode, " ", f.Host.Spec.Claim.ConsumerUID)
			}
		}
		if got != tt.want {
			t.Errorf("%s: %q (%v), want %q", name, got, action.Refused, tt.want)
		}
	}
}

func TestOnlyAnOptedInCloneGetsANewMachineID(t *testing.T) {
	optIn := func(f *HostFacts) { f.Inventory.Spec.RegenerateMachineID = true; checkReports(nil)(f) }
	for n, f := range []HostFacts{
		hostAfter(optIn, twinNamed("a", cloned)), hostAfter(twinNamed("a", cloned)), hostAfter(optIn, twinNamed("z", cloned)), hostAfter(optIn, twinNamed("a", rebooted)),
	} {
		if got := f.CheckTarget().RegenerateMachineID; got != (n == 0) {
			t.Errorf("case %d: regenerate is %t", n, got)
		}
	}
}

func TestFailedChecksBackOff(t *testing.T) {
	f := availableFacts()
	for _, seconds := range []time.Duration{600, 15, 30, 60, 120, 240, 480, 600, 600} {
		if batches, next := DueChecks([]HostFacts{f}, hostNow); len(batches) > 0 || next != seconds*time.Second {
			t.Fatalf("%d batches, next check in %s, want %d s", len(batches), next, seconds)
		}
		checkReports(otherKey)(&f)
	}
}

func TestChecksAreBatchedByCredentials(t *testing.T) {
	v := testInventory(60)
	for n := range 4 {
		v.Spec.Hosts[n].CredentialsRef = &v1alpha1.LocalReference{Name: "other"}
	}
	v.Spec.Hosts[0].Paused = true
	var facts []HostFacts
	for _, h := range availableHosts(v) {
		facts = append(facts, HostFacts{Host: h, Inventory: v})
	}
	hostClaimed(&facts[1])
	if batches, _ := DueChecks(facts, hostNow.Add(time.Hour)); len(batches["ssh"]) != 50 || len(batches["other"]) != 2 {
		t.Errorf("batches of %d and %d hosts, want 50 and 2", len(batches["ssh"]), len(batches["other"]))
	}
}
