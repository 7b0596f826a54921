package probe

import (
	"context"
	"errors"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/workqueue"
	"k8s.io/utils/clock"

	"opdev.io/guestcluster/internal/base/health"
)

const (
	defaultWorkers = 64 // mostly they wait: guests that hang must not hold up the others
	probeTimeout   = time.Minute
)

// Options of a Pool.
type Options struct {
	// Clock is required.
	Clock clock.Clock
	// Dial replaces the normal resolver and dialer; for tests.
	Dial DialFunc
	// Workers is how many guests are probed at one time; default 64.
	Workers int
}

// Pool is a Prober with a bounded number of workers.
type Pool struct {
	options Options
	notify  func(types.NamespacedName)
	queue   *workqueue.Typed[types.NamespacedName]

	mu      sync.Mutex
	pending map[types.NamespacedName]*Target
	results map[types.NamespacedName]Result
	kept    map[types.NamespacedName]kept
}

var _ Prober = (*Pool)(nil)

// Start runs a Pool until ctx ends; notify is called after every probe.
func Start(ctx context.Context, o Options, notify func(types.NamespacedName)) *Pool {
	if o.Workers <= 0 {
		o.Workers = defaultWorkers
	}
	p := &Pool{
		options: o, notify: notify, queue: workqueue.NewTyped[types.NamespacedName](),
		pending: map[types.NamespacedName]*Target{}, results: map[types.NamespacedName]Result{}, kept: map[types.NamespacedName]kept{},
	}
	context.AfterFunc(ctx, p.queue.ShutDown)
	for range o.Workers {
		go p.work(ctx)
	}
	return p
}

// Request implements Prober.
func (p *Pool) Request(key types.NamespacedName, target Target) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.pending[key] == nil {
		p.pending[key] = &target
		p.queue.Add(key)
	}
}

// Result implements Prober. Of another UID nothing is told: an instance must
// not become Ready by what the last one of its name answered.
func (p *Pool) Result(key types.NamespacedName, uid types.UID) (Result, bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if r, ok := p.results[key]; ok && r.UID == uid {
		r.Guests = len(p.results)
		return r, true
	}
	return Result{}, false
}

// Forget implements Prober.
func (p *Pool) Forget(key types.NamespacedName) {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.results, key)
	delete(p.kept, key)
	delete(p.pending, key)
}

func (p *Pool) work(ctx context.Context) {
	for {
		key, stopped := p.queue.Get()
		if stopped || ctx.Err() != nil {
			return
		}
		if target, last := p.requested(key); target != nil {
			bounded, cancel := context.WithTimeout(ctx, probeTimeout)
			next, report, err := p.probe(bounded, *target, last)
			p.record(key, target, next, report, err)
			cancel()
			p.notify(key)
		}
		p.queue.Done(key)
	}
}

func (p *Pool) requested(key types.NamespacedName) (*Target, kept) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.pending[key], p.kept[key]
}

func (p *Pool) record(key types.NamespacedName, target *Target, next kept, report *health.Report, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.pending[key] != target {
		return // forgotten while it ran
	}
	delete(p.pending, key)
	p.kept[key] = next
	last := p.results[key]
	if last.UID != target.UID {
		last = Result{}
	}
	misses := last.Misses
	switch {
	case err == nil:
		misses = 0
	case !errors.Is(err, errUnknown):
		misses++
	}
	now := p.options.Clock.Now()
	renewals := report.CompareLeases(last.renewals, now)
	p.results[key] = Result{UID: target.UID, At: now, Full: target.Full, Err: err, Health: report, Misses: misses, renewals: renewals}
}
