package broker_test

import (
	"context"
	"testing"
	"time"

	"opdev.io/guestcluster/test/internal/broker"
)

// setting is a world, or one that adds a type of cluster to it.
type setting interface {
	base() *world
	start(...wrapper) *broker.Set
}

func (w *world) base() *world { return w }

// story is something that the controllers do in several writes.
type story[W setting] struct {
	name string
	// prepare, if any, runs with sound controllers. begin runs when they have stopped, and those with a fault have not started.
	prepare, begin func(W)
	// missing says what is not yet as it must be in the end.
	missing func(context.Context, W) string
	// unsettled is set if an instance is not Ready in the end.
	unsettled bool
}

// scenario is a story in its setting.
type scenario struct {
	name  string
	setUp func(*testing.T) play
}

// mostRevisions is several times what any scenario needs. It ends a play whose controllers
// create objects without a pause: three virtual minutes of that would take hours.
const mostRevisions = 2000

// scenariosIn gives each play a new setting, and says how to empty it.
func scenariosIn[W setting](newSetting func(*testing.T) W, giveBack func(W), stories ...story[W]) (all []scenario) {
	for _, s := range stories {
		all = append(all, scenario{s.name, func(t *testing.T) play {
			setting := newSetting(t)
			w := setting.base()
			w.auditWithBystanders()
			if !w.server.InMemory {
				w.clock = &skewed{}
			}
			if s.prepare != nil {
				sound := setting.start()
				s.prepare(setting)
				sound.Stop()
			}
			s.begin(setting)
			missing := func(ctx context.Context) string {
				if w.recorder.Revisions() > mostRevisions {
					t.Fatalf("the controllers have caused over %d revisions: %v", mostRevisions, w.meter.Writes())
				}
				if lacks := s.missing(ctx, setting); lacks != "" || s.unsettled {
					return lacks
				}
				return w.settled(ctx)
			}
			return play{w, setting.start, missing, func() { w.endBy(func() { giveBack(setting) }) }}
		}})
	}
	return all
}

// play is a scenario that has begun. No controller runs yet.
type play struct {
	w       *world
	start   func(...wrapper) *broker.Set
	missing func(context.Context) string
	end     func()
}

// watched are the kinds whose events the controllers need.
var watched = []string{
	"clusterpools", "clusterinstances", "clusterleases", "crcbundles", "hosts", "hostinventories", "sshclusters", "sshmachines", "sshmachinetemplates",
	"clusters", "machines", "namespaces", "resourcequotas",
	"pipelineruns", "customruns", "pods", "routes", "virtualmachines", "virtualmachineinstances", "datavolumes", "hostedclusters", "nodepools",
}

// lull is a pause in the writes, after which the controllers have done what they can do at once.
const lull = 400 * time.Millisecond

// calmly plays without a fault. It counts where there could be one: the writes by broker.WriteOf, and the events by resource.
func (p play) calmly() (writes, events map[string]int) {
	meter, counters := &broker.Meter{}, map[string]*broker.Blindfold{}
	wraps := []wrapper{meter.Wrap}
	for _, resource := range watched {
		counters[resource] = broker.NewBlindfold(resource, 0, broker.Stale)
		wraps = append(wraps, counters[resource].Wrap)
	}
	p.start(wraps...)
	p.awaitEndOr(nil)
	p.w.rest(lull)
	writes, events = meter.Writes(), map[string]int{}
	for resource, counter := range counters {
		events[resource] = counter.Events()
	}
	p.end()
	if len(writes) == 0 {
		p.w.t.Error("the scenario has no write")
	}
	return writes, events
}

// awaitEndOr returns early when a fault has fired.
func (p play) awaitEndOr(fired <-chan struct{}) {
	p.w.t.Helper()
	p.w.eventually("the end or the failure", func(ctx context.Context) string {
		select {
		case <-fired:
			return ""
		default:
			return p.missing(ctx)
		}
	})
}

// crash lets one write fail. Unless the process survives that, another one takes over.
func (p play) crash(c *broker.Crash) {
	faulty := p.start(c.Wrap)
	p.awaitEndOr(c.Dead())
	if c.Survive || c.Call() == "" {
		p.w.rest(lull) // the last writes can follow the end
	}
	if !c.Survive {
		faulty.Stop()
		p.start()
	}
	p.w.eventually("the end after "+c.Call(), p.missing)
	p.end()
}

// blind hides the events of one kind until the others have had their effect.
func (p play) blind(b *broker.Blindfold) {
	defer b.Release()
	faulty := p.start(b.Wrap)
	p.awaitEndOr(b.Begun())
	if b.How == broker.Past {
		faulty.Stop()
		p.start(b.Reborn)
	}
	p.w.rest(lull)
	b.Release()
	p.w.rest(lull)
	p.w.eventually("the end after the blindness", p.missing)
	p.end()
}
