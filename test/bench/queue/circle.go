package queue

import "slices"

// circle returns the waiting leases of the runs that have a cluster and wait for each other.
//
// It begins with all runs that have one cluster and wait for another, and assumes that every other cluster will be released.
// A run that could then go on will release its cluster too, so it is removed, until none is left that could.
func (d demand) circle() []lease {
	stuck := slices.DeleteFunc(slices.Clone(d.waiting), func(l lease) bool { return len(d.keptBy([]lease{l})) == 0 })
	for {
		kept, before := d.keptBy(stuck), len(stuck)
		stuck = slices.DeleteFunc(stuck, func(l lease) bool { return d.canGoOn(l, kept) })
		if len(stuck) == before {
			return stuck
		}
	}
}

// keptBy returns the clusters of the runs that some waiting leases belong to.
func (d demand) keptBy(waiting []lease) (kept []cluster) {
	for _, c := range d.clusters {
		sameRun := func(l lease) bool { return l.holder != "" && l.holder == c.lease.holder }
		if c.stage == leased && slices.ContainsFunc(waiting, sameRun) {
			kept = append(kept, c)
		}
	}
	return kept
}

func (d demand) canGoOn(l lease, kept []cluster) bool {
	// The API does not say which lease a provisioning cluster is for, so it may be for this one.
	if slices.ContainsFunc(l.pools, func(pool string) bool { return d.count(pool, provisioning) > 0 }) {
		return true
	}
	hasRoom := slices.ContainsFunc(l.pools, func(pool string) bool { return d.hasRoom(pool, kept) })
	return hasRoom && !d.waitsBehind(l, kept)
}

// waitsBehind reports whether a lease fits now, and is held back for leases ahead of it that need the kept clusters.
// If one ahead lacks only cores that others will release, the lease may be waiting for that one instead.
func (d demand) waitsBehind(l lease, kept []cluster) bool {
	blocked := false
	for _, other := range d.unserved {
		if !other.aheadOf(l) || d.hasCores(other, d.taken) {
			continue
		}
		if d.hasCores(other, kept) {
			return false
		}
		blocked = true
	}
	return blocked && d.fits(l, d.taken)
}
