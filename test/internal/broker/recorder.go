package broker

import (
	"cmp"
	"context"
	"slices"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/test/internal/server"
)

// Recorder audits every revision of a namespace, by watches of its own.
type Recorder struct {
	history    *History
	namespace  string
	persons    map[types.UID]bool
	collected  bool
	done       bool
	guests     *Guests
	clockJumps bool
	starts     []time.Time
}

// Record starts a Recorder; when the test ends it reports every breach.
func Record(t testing.TB, s *server.Server, namespace string, guests *Guests) *Recorder {
	t.Helper()
	r := &Recorder{history: HistoryOf(s), namespace: namespace, guests: guests, persons: map[types.UID]bool{}}
	t.Cleanup(func() { r.Report(t) })
	return r
}

// ByPerson says that somebody other than the product deletes an instance.
func (r *Recorder) ByPerson(uid types.UID) { r.persons[uid] = true }

// TwoAtOnce says that two processes write at once: see Audit.Collected.
func (r *Recorder) TwoAtOnce() { r.collected = true }

// ClockJumps says that the controllers have a clock of their own: see Audit.ClockJumps.
func (r *Recorder) ClockJumps() { r.clockJumps = true }

// ControllersStart records a start of the controllers: see Audit.Starts.
func (r *Recorder) ControllersStart() { r.starts = append(r.starts, time.Now()) }

// Report waits for all that has happened and reports the breaches, once.
func (r *Recorder) Report(t testing.TB) {
	t.Helper()
	if r.done {
		return
	}
	if _, err := r.history.Until(context.Background(), r.namespace); err != nil {
		t.Errorf("record: %v", err)
	}
	r.ReportSeen(t)
}

// ReportSeen is Report for a test that has just called Until.
func (r *Recorder) ReportSeen(t testing.TB) {
	t.Helper()
	r.done = true
	defer r.history.Forget(r.namespace)
	for _, gap := range r.history.Gaps() {
		t.Errorf("record: %s", gap)
	}
	for _, b := range r.Audit().Breaches() {
		t.Errorf("invariant broken %s", b)
	}
}

// Audit is the judgement on what was seen so far.
func (r *Recorder) Audit() *Audit {
	audit := NewAudit()
	audit.Persons, audit.Collected = r.persons, r.collected
	audit.Guests, audit.ClockJumps, audit.Starts = r.guests, r.clockJumps, r.starts
	all := slices.DeleteFunc(r.history.Revisions(metav1.NamespaceNone), func(r Revision) bool { return r.Resource != "nodes" })
	all = append(all, r.history.Revisions(r.namespace)...)
	slices.SortStableFunc(all, func(a, b Revision) int { return cmp.Compare(a.Number, b.Number) })
	for _, revision := range all {
		audit.See(revision)
	}
	return audit
}

func revisionsOf(h *History, bundle string) []Revision {
	var all []Revision
	for _, namespace := range []string{metav1.NamespaceNone, guestcluster.BundleNamespace} {
		for _, r := range h.Revisions(namespace) {
			if r.Object.GetName() == bundle || r.Object.GetLabels()[guestcluster.BundleLabel] == bundle {
				all = append(all, r)
			}
		}
	}
	slices.SortStableFunc(all, func(a, b Revision) int { return cmp.Compare(a.Number, b.Number) })
	return all
}

// allGone says whether the end of each object was seen, and of the volume that
// the bundle names: the watches of two kinds do not keep step.
func allGone(all []Revision) bool {
	gone := map[types.UID]bool{}
	for _, r := range all {
		gone[r.Object.GetUID()] = r.Gone
		if volume, found, _ := unstructured.NestedString(r.Object.Object, "status", "goldenVolume", "uid"); found {
			gone[types.UID(volume)] = gone[types.UID(volume)]
		}
	}
	for _, is := range gone {
		if !is {
			return false
		}
	}
	return true
}

// AuditBundle judges every revision of a bundle that is gone, its volume and its
// key. The history must have begun before the bundle.
func AuditBundle(t testing.TB, s *server.Server, name string) {
	t.Helper()
	h, audit := HistoryOf(s), NewAudit()
	all := revisionsOf(h, name)
	for deadline := time.Now().Add(Patience); !allGone(all) && time.Now().Before(deadline); all = revisionsOf(h, name) {
		time.Sleep(reconnect) // the watches lag behind
	}
	for _, gap := range h.Gaps() {
		t.Errorf("record: %s", gap)
	}
	for _, r := range all {
		audit.See(r)
	}
	for _, b := range audit.Breaches() {
		t.Errorf("invariant broken %s", b)
	}
}

// Until waits for all that has happened.
func (r *Recorder) Until(ctx context.Context) ([]Revision, error) {
	return r.history.Until(ctx, r.namespace)
}

// History is what was seen so far.
func (r *Recorder) History() []Revision { return r.history.Revisions(r.namespace) }

// Revisions counts what was seen so far.
func (r *Recorder) Revisions() int { return r.history.count(r.namespace) }
