package broker_test

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"
	"golang.org/x/sync/errgroup"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"pgregory.net/rapid"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

// TestFaultsInRandomTraces plays random steps of users, runs and faults against one
// or two pools and then wants rest, order and an audit without a breach. A failing
// trace is shrunk; rapid prints its seed and how to repeat it.
// The subtest "mixed" runs pools of several types under faults that last, from the seed in SEED.
func TestFaultsInRandomTraces(t *testing.T) {
	t.Parallel()
	began := time.Now()
	soak, err := time.ParseDuration(cmp.Or(os.Getenv("SOAK"), "0"))
	if err != nil {
		t.Fatalf("SOAK is %q: use a duration such as 10m or 1h", os.Getenv("SOAK"))
	}
	t.Run("mixed", func(t *testing.T) { playMixedTraces(t, soak) })
	for worker := range traceWorkers {
		t.Run(fmt.Sprint("worker ", worker), func(t *testing.T) {
			t.Parallel()
			for {
				rapid.Check(t, func(r *rapid.T) { rapid.SyncTest(r, trace(t)) })
				if time.Since(began) > soak/traceWorkers { // the mixed traces get most of a soak
					return
				}
			}
		})
	}
}

// mixedSeeds is the number of mixed traces in a run without SOAK.
const mixedSeeds = 12

func playMixedTraces(t *testing.T, soak time.Duration) {
	t.Parallel()
	first, err := strconv.ParseUint(cmp.Or(os.Getenv("SEED"), "1"), 10, 64)
	if err != nil {
		t.Fatalf("SEED is %q: use a number", os.Getenv("SEED"))
	}
	end, totals := time.Now().Add(soak), &traceTotals{counts: map[string]int{}}
	var running errgroup.Group
	running.SetLimit(min(runtime.NumCPU(), traceWorkers))
	for seed := first; seed < first+mixedSeeds || time.Now().Before(end); seed++ {
		running.Go(func() error {
			t.Run(fmt.Sprint(seed), func(t *testing.T) {
				broker.Tried.Traces.Add(1)
				t.Logf("to repeat it: SEED=%d go test ./test/broker -run '%s$'", seed, t.Name())
				inBubbleFor(t, 10*broker.Patience, func(t *testing.T) { playMixedTrace(t, seed, totals) })
			})
			return nil
		})
	}
	_ = running.Wait() // the subtests report their own failures
	totals.print()
}

func trace(t *testing.T) func(*rapid.T) {
	return func(r *rapid.T) {
		broker.Tried.Traces.Add(1)
		own := traceTest{t, r}
		w := newWorldOn(own, broker.InMemory(own), nil)
		w.auditWithBystanders()
		m := &model{w: w, size: rapid.Int32Range(1, largest).Draw(r, "maxSize"), held: map[string]string{}}
		m.sets = append(m.sets, w.start())
		w.sizedPool(m.size, rapid.Int32Range(0, m.size).Draw(r, "warmSpares"))
		r.Repeat(map[string]func(*rapid.T){
			"lease": m.lease, "release": m.release, "delete": m.deleteLease, "extend": m.extend, "holder ends": m.holderEnds,
			"edit pool": m.editPool, "resize": m.resize, "pause": m.pause, "runs": m.changeRuns, "vanish": m.vanish,
			"restart": m.restart, "second controller": m.second, "call fails": m.callFails, "wait": m.wait, "time passes": m.timePasses,
			"holder fails": m.holderFails, "renew": m.renew, "second pool": m.changeSecond,
		})
		m.rest()
	}
}

// traceTest lets a world live for one trace inside a test.
type traceTest struct {
	*testing.T
	trace *rapid.T
}

func (t traceTest) Cleanup(f func())             { t.trace.Cleanup(f) }
func (t traceTest) Context() context.Context     { return t.trace.Context() }
func (t traceTest) Fatal(args ...any)            { t.trace.Fatal(args...) }
func (t traceTest) Fatalf(text string, a ...any) { t.trace.Fatalf(text, a...) }
func (t traceTest) Error(args ...any)            { t.trace.Error(args...) }
func (t traceTest) Errorf(text string, a ...any) { t.trace.Errorf(text, a...) }
func (t traceTest) Failed() bool                 { return t.trace.Failed() }

// model is what the steps may refer to.
type model struct {
	w *world
	// size is the largest maxSize that the pool has had.
	size int32
	// secondSize is 1 once there has been a second pool.
	secondSize int32
	next       int
	// held are the leases that nobody gave back, each with its holder or none.
	held map[string]string
	sets []*broker.Set
}

const (
	mostLeases = 5
	largest    = 3
)

func (m *model) lease(r *rapid.T) {
	if len(m.held) >= mostLeases {
		r.Skip("enough leases")
	}
	name := fmt.Sprintf("job-%d", m.next)
	m.next++
	holder := ""
	if rapid.Bool().Draw(r, "has a holder") {
		holder = "ci-" + name
	}
	m.held[name] = holder
	m.w.lease(name, func(s *v1alpha1.ClusterLeaseSpec) {
		s.Priority = rapid.Int32Range(0, 1).Draw(r, "priority")
		if minutes := rapid.SampledFrom([]int{0, 5, 45}).Draw(r, "ttl"); minutes > 0 {
			s.TTL = &v1alpha1.Duration{Duration: metav1.Duration{Duration: time.Duration(minutes) * time.Minute}}
		}
		if rapid.Bool().Draw(r, "has a hold") {
			s.HoldOnFailure = duration(holdFor)
		}
		if rapid.Bool().Draw(r, "has a heartbeat") {
			withHeartbeat(s)
		}
		if rapid.Bool().Draw(r, "has a selector") {
			bySelector(s)
		}
		if holder != "" {
			s.HolderRef = m.w.holder(holder)
		}
	})
}

func (m *model) holderEnds(r *rapid.T) {
	name := m.some(r)
	if m.held[name] == "" {
		r.Skip("it has no holder")
	}
	m.w.removeHolder(m.held[name])
	delete(m.held, name)
}

func (m *model) some(r *rapid.T) string {
	var names []string
	for name := range m.held {
		names = append(names, name)
	}
	if len(names) == 0 {
		r.Skip("no lease")
	}
	slices.Sort(names)
	return rapid.SampledFrom(names).Draw(r, "which")
}

func (m *model) release(r *rapid.T) {
	name := m.some(r)
	delete(m.held, name)
	// One that ended long ago may be gone.
	_, _ = m.w.leases.Patch(context.Background(), name, types.MergePatchType, []byte(`{"spec":{"release":true}}`), metav1.PatchOptions{})
}

func (m *model) deleteLease(r *rapid.T) {
	name := m.some(r)
	delete(m.held, name)
	_ = m.w.leases.Delete(context.Background(), name, metav1.DeleteOptions{}) // see release
}

func (m *model) extend(r *rapid.T) {
	name := m.some(r)
	hours := rapid.IntRange(1, 3).Draw(r, "hours")
	if l, err := m.w.leases.Get(context.Background(), name, metav1.GetOptions{}); err == nil && l.Spec.TTL != nil {
		hours = max(hours, int(l.Spec.TTL.Hours())) // the CRD refuses a shorter one
	}
	_, _ = m.w.leases.Patch(context.Background(), name, types.MergePatchType, []byte(fmt.Sprintf(`{"spec":{"ttl":"%dh"}}`, hours)), metav1.PatchOptions{})
}

func (m *model) editPool(r *rapid.T) {
	pool, err := m.w.pools.Get(context.Background(), poolName, metav1.GetOptions{})
	m.w.succeeds(err)
	m.w.editPool(poolName, fmt.Sprintf(`{"spec":{"warmSpares":%d}}`, rapid.Int32Range(0, pool.Spec.MaxSize).Draw(r, "warmSpares")))
}

// resize also takes slots away that are in use.
func (m *model) resize(r *rapid.T) {
	size := rapid.Int32Range(1, largest).Draw(r, "maxSize")
	m.size = max(m.size, size)
	m.w.editPool(poolName, fmt.Sprintf(`{"spec":{"maxSize":%d,"warmSpares":%d}}`, size, rapid.Int32Range(0, size).Draw(r, "warmSpares")))
}

func (m *model) pause(r *rapid.T) {
	m.w.editPool(poolName, fmt.Sprintf(`{"spec":{"paused":%t}}`, rapid.Bool().Draw(r, "paused")))
}

// timePasses lets leases expire, spares get old and runs time out.
func (m *model) timePasses(r *rapid.T) {
	m.w.skip(time.Duration(rapid.IntRange(1, 60).Draw(r, "minutes")) * time.Minute)
}

func (m *model) changeRuns(r *rapid.T) {
	shape := rapid.SampledFrom([]broker.Act{
		{}, {}, {Delay: 200 * time.Millisecond}, {Delete: true}, {Cancel: true}, {Fail: true, ExitCode: 11, Message: "no room"},
	}).Draw(r, "runs")
	m.w.tekton.Script(func(string, string) broker.Act { return shape })
}

// vanish: a person deletes an instance, leased or not.
func (m *model) vanish(r *rapid.T) {
	list, err := m.w.instances.List(context.Background(), metav1.ListOptions{})
	m.w.succeeds(err)
	if len(list.Items) == 0 {
		r.Skip("no instance")
	}
	i := list.Items[rapid.IntRange(0, len(list.Items)-1).Draw(r, "instance")]
	_ = m.w.instances.Delete(context.Background(), i.Name, metav1.DeleteOptions{})
}

func (m *model) restart(*rapid.T) { m.restartWith() }

func (m *model) second(r *rapid.T) {
	if len(m.sets) > 1 {
		r.Skip("there are two")
	}
	m.w.recorder.TwoAtOnce()
	m.sets = append(m.sets, m.w.start())
}

// callFails restarts into controllers one of whose next calls fails.
func (m *model) callFails(r *rapid.T) {
	how := rapid.SampledFrom(broker.Failures).Draw(r, "how")
	failure := broker.NewFailure(rapid.IntRange(1, 12).Draw(r, "call"), how, true)
	m.restartWith(failure.Wrap)
}

func (m *model) restartWith(wraps ...wrapper) {
	for _, set := range m.sets {
		set.Stop()
	}
	m.sets = []*broker.Set{m.w.start(wraps...)}
}

func (m *model) wait(r *rapid.T) {
	time.Sleep(time.Duration(rapid.IntRange(0, 300).Draw(r, "ms")) * time.Millisecond)
}

// rest: faults stop, and within patience all is as the pool and leases say.
func (m *model) rest() {
	w := m.w
	w.tekton.Script(nil)
	w.editPool(poolName, `{"spec":{"paused":false}}`)
	w.patchSecond(`{"spec":{"paused":false}}`)
	m.restart(nil)
	// Time heals what waits for the breaker, or for a failed instance to be deleted.
	for wait := time.Second; wait < 2*time.Hour && w.settled(context.Background()) != ""; wait *= 2 {
		time.Sleep(wait)
	}
	w.eventually("rest", w.settled)
	w.rest(time.Second)
	if _, err := w.recorder.Until(context.Background()); err != nil {
		w.t.Fatal(err)
	}
	if text := linearizable(w.recorder.History(), int(m.size+m.secondSize)); text != "" {
		w.t.Errorf("invariant broken: %s", text)
	}
	w.end()
}

// step is an acquire or a release of one token; tokens are instance UIDs.
type step struct {
	release bool
	token   types.UID
}

// tokens is the state of a pool of one-shot tokens.
type tokens struct{ used, held []types.UID }

// oneShot hands every token out once, and at most size at a time.
func oneShot(size int) porcupine.Model {
	return porcupine.Model{
		Init: func() any { return tokens{} },
		Step: func(state, input, _ any) (bool, any) {
			s, in := state.(tokens), input.(step)
			n := slices.Index(s.held, in.token)
			if in.release {
				if n < 0 {
					return false, s
				}
				return true, tokens{s.used, slices.Delete(slices.Clone(s.held), n, n+1)}
			}
			if slices.Contains(s.used, in.token) || len(s.held) >= size {
				return false, s
			}
			return true, tokens{append(slices.Clone(s.used), in.token), append(slices.Clone(s.held), in.token)}
		},
		Equal: func(a, b any) bool {
			x, y := a.(tokens), b.(tokens)
			return slices.Equal(x.used, y.used) && slices.Equal(x.held, y.held)
		},
	}
}

// linearizable checks the acquires and releases that users saw, with revisions
// as their clock: an acquire lasts from creation to Bound, a release from the
// wish to the end.
func linearizable(history []broker.Revision, size int) string {
	type life struct {
		made, bound, wish, end int64
		token                  types.UID
	}
	lives := map[types.UID]*life{}
	last := int64(0)
	for _, r := range history {
		last = int64(r.Number)
		if r.Resource != "clusterleases" {
			continue
		}
		l, err := broker.As[v1alpha1.ClusterLease](r)
		if err != nil {
			return err.Error()
		}
		one := lives[l.UID]
		if one == nil {
			one = &life{made: last}
			lives[l.UID] = one
		}
		if l.Status.Phase == v1alpha1.LeaseBound && one.bound == 0 {
			one.bound, one.token = last, l.Status.InstanceRef.UID
		}
		if one.wish == 0 && (!l.Wanted() || r.Gone) {
			one.wish = last
		}
		if one.end == 0 && (l.Ended() || r.Gone) {
			one.end = last
		}
	}
	var operations []porcupine.Operation
	for _, one := range lives {
		if one.bound == 0 {
			continue
		}
		client := len(operations)
		operations = append(operations, porcupine.Operation{ClientId: client, Input: step{token: one.token}, Call: one.made, Return: one.bound})
		if one.wish != 0 {
			end := one.end
			if end == 0 {
				end = last + 1
			}
			operations = append(operations, porcupine.Operation{ClientId: client, Input: step{true, one.token}, Call: one.wish, Return: end + 1})
		}
	}
	if !porcupine.CheckOperations(oneShot(size), operations) {
		return fmt.Sprintf("the history of %d acquires and releases is not that of %d one-shot tokens", len(operations), size)
	}
	return ""
}
