package recovery

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
)

const (
	key         = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIDiBqwCZg7EuVgJCE0hffrqT8/DkEC6uplyAx3mrpvU1"
	fingerprint = "SHA256:9jjQAi1QLGwXREtI9mjnArxHnMOoqnkernX2wzJICGE"
)

var (
	differences = []string{"new user eve", "changed file /etc/shadow"}

	differs     = &v1alpha1.HostProblem{Reason: v1alpha1.ReasonVerificationFailed, Message: unlistedDifferences + "...", DifferencesID: hostjob.DifferencesID(differences)}
	oldReport   = &v1alpha1.HostProblem{Reason: v1alpha1.ReasonVerificationFailed, Message: "the host differs from its baseline: new user eve and 3 more"}
	noBaseline  = &v1alpha1.HostProblem{Reason: v1alpha1.ReasonVerificationFailed, Message: "no baseline"}
	reinstalled = &v1alpha1.HostProblem{Reason: v1alpha1.ReasonMachineIDChanged, Message: "another machine-id"}
	otherKey    = &v1alpha1.HostProblem{Reason: v1alpha1.ReasonHostKeyChanged, Message: "another key", PresentedKey: key}
	knownHosts  = &v1alpha1.HostProblem{Reason: v1alpha1.ReasonHostKeyChanged, Message: "not in known_hosts"}
	otherClaim  = &v1alpha1.HostProblem{Reason: v1alpha1.ReasonHostOccupied, Message: "another claim", Claim: &v1alpha1.HostClaim{ConsumerUID: "other"}}
	occupied    = &v1alpha1.HostProblem{Reason: v1alpha1.ReasonHostOccupied, Message: "k3s"}
	unreachable = &v1alpha1.HostProblem{Reason: v1alpha1.ReasonHostUnreachable, Message: "no route"}

	retry, all, accept = Request{}, Request{All: true}, Request{Accept: true}
	force, pin         = Request{ForceReset: true}, Request{Fingerprints: []string{"SHA256:another", fingerprint}}
)

// A change is something that happens to a Host in the controller.
type change func(*plan.HostFacts)

func checked(p *v1alpha1.HostProblem) change {
	return func(f *plan.HostFacts) {
		f.Host = f.Record(hostjob.Report{ID: fmt.Sprint(f.Host.Generation), Problem: p, NodeInfo: &v1alpha1.HostNodeInfo{MachineID: "machine"}}, time.Time{})
	}
}

func claimed(f *plan.HostFacts) {
	f.Host.Spec.ConsumerRef, f.Host.Spec.Reset = &v1alpha1.HostConsumer{Kind: "ClusterInstance", Name: "p-0", UID: "p"}, nil
	f.Host.Spec.Claim = &v1alpha1.HostClaim{ConsumerUID: "p"}
}

func limited(f *plan.HostFacts) {
	f.Host.Status.NodeInfo = &v1alpha1.HostNodeInfo{MachineID: "machine", CPUs: 1}
}

func released(f *plan.HostFacts) { claimed(f); f.Host.RequestReset(v1alpha1.HostResetNormal) }
func lost(f *plan.HostFacts)     { claimed(f); f.ConsumerGone = true }
func paused(f *plan.HostFacts)   { f.Inventory.Spec.Paused = true }
func restored(f *plan.HostFacts) { f.Host.UID += "+" }

func reset(mode v1alpha1.HostResetMode, p *v1alpha1.HostProblem) change {
	return func(f *plan.HostFacts) {
		claimed(f)
		f.Host.RequestReset(mode)
		f.Host = f.EndReset(&hostjob.Report{Problem: p}, "", false, time.Time{})
	}
}

func failed(p *v1alpha1.HostProblem) change { return reset(v1alpha1.HostResetNormal, p) }

// after returns an Available host after some changes, as the controller and as the command see it.
func after(changes ...change) (plan.HostFacts, Facts) {
	inventory := &v1alpha1.HostInventory{ObjectMeta: metav1.ObjectMeta{Namespace: "lab", Name: "lab", UID: "inventory"}}
	f := plan.HostFacts{Inventory: inventory, Host: &v1alpha1.Host{ObjectMeta: metav1.ObjectMeta{
		Namespace: "lab", Name: "h", UID: "h", OwnerReferences: []metav1.OwnerReference{inventory.OwnerReference()},
	}}}
	for _, change := range slices.Concat([]change{checked(nil)}, changes) {
		f.Host.Generation++
		change(&f)
	}
	state := f.State()
	f.Host.MarkPhase(state.Phase, state.Reason, state.Message)
	f.Host.MarkLimited(f.Limits())
	seen := Facts{Host: f.Host, Inventory: inventory}
	if seen.DifferencesID() != "" {
		seen.Differences = differences
	}
	return f, seen
}

func TestDecide(t *testing.T) {
	for _, tt := range []struct {
		changes []change
		request Request
		want    string
	}{
		{nil, accept, "nothing to recover"},
		{nil, retry, "nothing to recover"},
		{[]change{limited}, retry, "recheck=now"},
		{[]change{limited}, all, "nothing to recover"},
		{[]change{limited}, accept, "nothing to recover"},
		{[]change{limited, claimed}, retry, "nothing to recover"},
		{[]change{claimed}, retry, "nothing to recover"},
		{[]change{claimed}, force, "refused: its cluster is in use"},
		{[]change{released}, accept, "wait for the result"},
		{[]change{checked(unreachable)}, all, "recheck=now"},
		{[]change{checked(occupied)}, force, "refused: it has no claim"},
		{[]change{checked(otherClaim)}, accept, "refused: --accept applies to"},
		{[]change{checked(otherClaim)}, force, "confirm force-reset=machine destroy the cluster of consumer other"},
		{[]change{lost}, all, "refused: no consumer released it"},
		{[]change{lost}, accept, "refused: --accept applies to"},
		{[]change{lost}, force, "confirm force-reset=machine destroy the cluster of ClusterInstance p-0"},
		{[]change{failed(differs)}, all, "retry-reset=machine"},
		{[]change{failed(differs)}, accept, "confirm accept-state=" + differs.DifferencesID},
		{[]change{failed(differs), restored}, accept, "refused: --accept applies to"},
		{[]change{failed(differs), paused}, accept, "refused: it is paused"},
		{[]change{failed(differs), paused}, all, "it is paused"},
		{[]change{failed(oldReport)}, retry, "retry-reset=machine"},
		{[]change{failed(oldReport)}, accept, "refused: an earlier release"},
		{[]change{failed(noBaseline)}, accept, "confirm accept-state=machine"},
		{[]change{failed(reinstalled)}, accept, "confirm accept-state=machine"},
		{[]change{failed(unreachable)}, accept, "refused: --accept applies to"},
		{[]change{failed(otherKey)}, pin, "accept-host-key=" + fingerprint},
		{[]change{failed(otherKey)}, Request{Fingerprints: []string{"SHA256:another"}}, "refused: it presents another key"},
		{[]change{checked(knownHosts)}, pin, "refused: its key conflicts with known_hosts"},
		{[]change{failed(differs)}, pin, "refused: it reports no changed key"},
		{[]change{reset(v1alpha1.HostResetAcceptState, occupied)}, all, "refused: a retry would destroy"},
		{[]change{reset(v1alpha1.HostResetAcceptState, occupied)}, retry, "retry-reset=machine"},
	} {
		_, f := after(tt.changes...)
		d := Decide(f, tt.request)
		got := d.Text
		if d.Annotation != "" {
			got = strings.TrimPrefix(d.Annotation, guestcluster.GroupName+"/") + "=" + d.Value + " " + got
		}
		if d.Confirm != "" {
			got = "confirm " + got
		}
		if d.Refused {
			got = "refused: " + got
		}
		if !strings.HasPrefix(got, tt.want) {
			t.Errorf("%+v of a host that is %s (%s): %q, want %q", tt.request, f.phase(), f.reason(), got, tt.want)
		}
	}
}

func TestTheControllerAppliesEveryDecision(t *testing.T) {
	changes := []change{claimed, released, lost, paused, restored, limited}
	for _, p := range []*v1alpha1.HostProblem{nil, differs, oldReport, noBaseline, reinstalled, otherKey, knownHosts, otherClaim, occupied, unreachable} {
		changes = append(changes, failed(p), reset(v1alpha1.HostResetForce, p))
		if p == nil || (p.Reason != v1alpha1.ReasonVerificationFailed && p != reinstalled) {
			changes = append(changes, checked(p))
		}
	}
	random, applied := rand.New(rand.NewPCG(3, 8)), map[string]bool{}
	for n := range 3000 {
		var history []change
		for range 1 + random.IntN(3) {
			history = append(history, changes[random.IntN(len(changes))])
		}
		controller, f := after(history...)
		request := []Request{retry, all, accept, force, pin}[random.IntN(5)]
		d := Decide(f, request)
		if d.Annotation == "" {
			continue
		}
		applied[d.Annotation] = true
		retries := d.Annotation == guestcluster.RetryResetAnnotation || d.Annotation == guestcluster.RecheckAnnotation
		if retries == (request.Accept || request.ForceReset || request.Fingerprints != nil) || (d.Confirm != "") != (request.Accept || request.ForceReset) {
			t.Fatalf("case %d: %+v leads to %+v", n, request, d)
		}
		controller.Host.Annotations = map[string]string{d.Annotation: d.Value}
		if refused := controller.Action().Refused; refused != nil {
			t.Fatalf("case %d: %+v is refused: %v", n, d, refused)
		}
		if again := Decide(f, request); again.Annotation != "" || !again.Wait {
			t.Fatalf("case %d: an annotated Host gets %+v", n, again)
		}
	}
	if len(applied) != 5 {
		t.Errorf("only these annotations occurred: %v", applied)
	}
}

func TestProgress(t *testing.T) {
	blocked := func(reason v1alpha1.Reason) *v1alpha1.Host {
		_, f := after(failed(differs), released)
		f.Host.MarkPhase(v1alpha1.HostResetting, reason, "blocked")
		return f.Host
	}
	host := func(changes ...change) *v1alpha1.Host { _, f := after(changes...); return f.Host }
	stale := host(failed(differs))
	stale.Generation++
	quarantined, unavailable := []change{failed(differs)}, []change{checked(unreachable)}
	for name, tt := range map[string]struct {
		before  []change
		now     *v1alpha1.Host
		awaited string
		refused bool
	}{
		"the status is old":      {quarantined, stale, AwaitingController, false},
		"resetting":              {quarantined, host(failed(differs), released), "the host is being reset", false},
		"a pod cannot start":     {quarantined, blocked(v1alpha1.ReasonRunBlocked), "blocked", false},
		"no credentials":         {quarantined, blocked(v1alpha1.ReasonCredentialsMissing), "", false},
		"failed again":           {quarantined, host(failed(differs), failed(differs)), "", false},
		"the annotation failed":  {quarantined, host(quarantined...), "", true},
		"the old check":          {unavailable, host(unavailable...), "the host is being checked", false},
		"a new check":            {unavailable, host(checked(unreachable), checked(unreachable)), "", false},
		"limited, the old check": {[]change{limited}, host(limited), "the host is being checked", false},
		"limited, a new check":   {[]change{limited}, host(limited, checked(nil)), "", false},
		"limited, then claimed":  {[]change{limited}, host(limited, claimed), "", false},
		"paused meanwhile":       {unavailable, host(checked(unreachable), paused), "", false},
	} {
		_, f := after(tt.before...)
		if awaited, result := Decide(f, retry).Progress(f.Host, tt.now); awaited != tt.awaited || result.Refused != tt.refused {
			t.Errorf("%s: waits for %q, %+v", name, awaited, result)
		}
	}
}

func FuzzOnlyTheReportedListIsAccepted(f *testing.F) {
	for _, report := range []hostjob.Report{
		{Problem: differs, Differences: differences},
		{Problem: differs, Differences: differences[:1]},
		{Problem: differs, Differences: differences[:1], OmittedDifferences: 1},
		{Differences: differences[:1], OmittedDifferences: 1},
	} {
		text, err := json.Marshal(report)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(string(text))
	}
	f.Add("")
	f.Fuzz(func(t *testing.T, text string) {
		_, facts := after(failed(differs))
		facts = facts.WithHost(facts.Host).WithReport(text)
		whole := slices.Equal(slices.Sorted(slices.Values(facts.Differences)), slices.Sorted(slices.Values(differences)))
		if d := Decide(facts, accept); d.Refused == whole || (facts.Unread == "") != whole {
			t.Errorf("differences %q, unread %q: %+v", facts.Differences, facts.Unread, d)
		}
	})
}

func TestTextShowsWhatAnAvailableHostLacks(t *testing.T) {
	_, f := after(limited)
	text := Report{Hosts: []Host{Row(f, Decision{})}}.Text("lab")
	if !strings.Contains(text, "is Available\n  Warning: ") || !strings.Contains(text, "1 of the 2 CPUs") {
		t.Error(text)
	}
}

func TestTextShowsEachDifferenceOnce(t *testing.T) {
	host := func(name string, differences ...string) Host {
		return Host{Name: name, Address: "x", Phase: v1alpha1.HostQuarantined, Reason: v1alpha1.ReasonVerificationFailed, Message: "short", Differences: differences}
	}
	report := Report{Hosts: []Host{host("lab/a", "new user eve\nDifferences on b:", "new link x", "new link y"), host("lab/b", "new link x", "new link y"), host("other/c")}}
	report.Hosts[2].Unread = "forbidden"
	const want = `a (x) is Quarantined: VerificationFailed
b (x) is Quarantined: VerificationFailed
other/c (x) is Quarantined: VerificationFailed: short
  Not read: forbidden

Differences on a, b:
  new link x
  new link y

Differences on a:
  new user eve Differences on b:
`
	if got := report.Text("lab"); got != want {
		t.Errorf("got:\n%s\nwant:\n%s", got, want)
	}
}
