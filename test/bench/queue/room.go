package queue

import (
	"cmp"
	"slices"
	"time"
)

// passingFor is how long a bound lease counts against those that it has passed. After that its cluster is simply in use,
// so that one long lease or hold, which a controller cannot end, starves no other.
const passingFor = time.Hour

// demand is a snapshot in which the provisioning clusters are paired with waiting leases.
type demand struct {
	snapshot
	// taken are the clusters that are leased, are being deleted, or are provisioning for a waiting lease.
	// All others could make room.
	taken []cluster
	// unserved are the waiting leases for which no cluster is provisioning.
	unserved []lease
}

func demandOf(s snapshot) demand {
	d, coming := demand{snapshot: s}, map[string]int{}
	for _, c := range s.clusters {
		switch c.stage {
		case leased, deleting:
			d.taken = append(d.taken, c)
		case provisioning:
			coming[c.pool]++
		}
	}
	// Leases with fewer pools choose first, so that a selector does not take the only cluster that another can use.
	byChoice := slices.SortedStableFunc(slices.Values(s.waiting), func(a, b lease) int { return cmp.Compare(len(a.pools), len(b.pools)) })
	for _, l := range byChoice {
		if n := slices.IndexFunc(l.pools, func(pool string) bool { return coming[pool] > 0 }); n >= 0 {
			coming[l.pools[n]]--
			d.taken = append(d.taken, cluster{pool: l.pools[n], stage: provisioning, lease: l})
		} else {
			d.unserved = append(d.unserved, l)
		}
	}
	return d
}

// left returns the cores of the budget that some clusters leave.
func (d demand) left(taken []cluster) int {
	cores := d.budget
	for _, c := range taken {
		cores -= d.pools[c.pool].cores
	}
	return max(cores, 0)
}

func (d demand) hasCores(l lease, taken []cluster) bool {
	left := d.left(taken)
	return slices.ContainsFunc(l.pools, func(pool string) bool { return d.pools[pool].cores <= left })
}

// hasRoom reports whether some clusters leave a slot and cores for one of a pool.
func (d demand) hasRoom(pool string, taken []cluster) bool {
	slots := d.pools[pool].maxSize
	for _, c := range taken {
		if c.pool == pool {
			slots--
		}
	}
	return slots > 0 && d.pools[pool].cores <= d.left(taken)
}

// fits reports whether a lease could have a spare, or the start of a cluster, beside some clusters.
func (d demand) fits(l lease, taken []cluster) bool {
	return slices.ContainsFunc(l.pools, func(pool string) bool {
		mayProvision := !d.pools[pool].failing && d.count(pool, provisioning) < d.pools[pool].maxConcurrent
		return d.count(pool, spare) > 0 || (mayProvision && d.hasRoom(pool, taken))
	})
}

// idle returns the cores that are not taken, if a lease that fits is waiting for them.
func (d demand) idle() int {
	if slices.ContainsFunc(d.unserved, func(l lease) bool { return d.fits(l, d.taken) }) {
		return d.left(d.taken)
	}
	return 0
}

// neglected returns the unserved leases that fit, or would fit but for leases that have passed them.
func (d demand) neglected() (names []string) {
	for _, l := range d.unserved {
		rightful := slices.DeleteFunc(slices.Clone(d.taken), func(c cluster) bool { return d.hasPassed(c, l) })
		if d.fits(l, rightful) {
			names = append(names, l.name)
		}
	}
	return names
}

func (d demand) hasPassed(c cluster, l lease) bool {
	if c.stage == deleting || !l.aheadOf(c.lease) {
		return false
	}
	recent := c.lease.bound.After(l.created) && d.now.Sub(c.lease.bound) < passingFor
	return c.stage == provisioning || recent
}
