package plan

import (
	"cmp"
	"slices"
	"time"
)

const (
	// hostWaitGrace keeps an ordinary allocation out of the pool's conditions.
	hostWaitGrace = 5 * time.Second
	// hostWaitStalled is how long a waiting instance counts as provisioning. The successor
	// of a replaced spare waits for that spare's reset; without this delay, one template
	// change would delete all spares at once.
	hostWaitStalled = 5 * time.Minute
)

func (p *poolPlanner) countWaiting() {
	for _, i := range p.Instances {
		if !i.live() || i.WaitingSince.IsZero() {
			continue
		}
		age := p.now.Sub(i.WaitingSince)
		p.lookAgain(hostWaitGrace - age)
		p.lookAgain(hostWaitStalled - age)
		if age >= hostWaitGrace {
			p.waiting = append(p.waiting, i)
		}
		if age >= hostWaitStalled {
			p.stalled = append(p.stalled, i)
		}
	}
	oldestFirst := func(a, b PoolInstance) int {
		return cmp.Or(a.WaitingSince.Compare(b.WaitingSince), cmp.Compare(a.Slot, b.Slot))
	}
	slices.SortFunc(p.waiting, oldestFirst)
	slices.SortFunc(p.stalled, oldestFirst)
}

// progressing counts the provisioning instances that are expected to finish.
func (p *poolPlanner) progressing() int { return p.provisioning - len(p.stalled) }

// relieveStalled deletes a stalled instance that is no longer wanted, or else an
// unhealthy or rejected spare whose hosts a lease is waiting for.
func (p *poolPlanner) relieveStalled() {
	if len(p.stalled) == 0 || len(p.plan.Delete) > 0 || p.recentDeletion() != "" {
		return
	}
	expendable := func(i PoolInstance) bool { return p.isSuspended(i) && !i.Irreplaceable }
	if p.live-p.suspended > p.wanted {
		p.remove(p.stalled[len(p.stalled)-1], "it is waiting for hosts and is no longer needed")
	} else if n := slices.IndexFunc(p.Instances, expendable); n >= 0 && p.progressing() == 0 && p.unserved() > p.available {
		p.remove(p.Instances[n], "it is unhealthy and a lease is waiting for hosts")
	} else if n := slices.IndexFunc(p.Instances, yieldsHosts); n >= 0 && p.progressing() == 0 && p.canCreate() {
		p.remove(p.Instances[n], "its template is stale and a lease that selects labels that it lacks is waiting for hosts")
	}
}

func yieldsHosts(i PoolInstance) bool { return i.Rejected && !i.Irreplaceable && i.live() && i.free() }
