//go:build integration && linux

package bind

import (
	"fmt"
	"os"
	"testing"
	"time"

	"opdev.io/guestcluster/test/compat"
	"opdev.io/guestcluster/test/internal/rounds"
)

const (
	matchingPools = 100
	// singles are leased one after the other in each round, before the burst.
	singles = 5
)

// contender is a stage with 100 pools and instances for all rounds.
type contender struct {
	*stage
	side     string
	selects  bool
	leased   int
	alone    rounds.Sample
	together trials
}

func matchingPool(i int) string { return fmt.Sprint("pool-", i%matchingPools) }

// compareSelectors binds leases with a selector, named ones, and named ones with the controllers of other commits.
func compareSelectors(b *testing.B, size int) {
	ours, count := build(b, workingTree), roundCount(b)
	selector, named := &contender{stage: newStage(b, ours), side: "selector", selects: true}, &contender{stage: newStage(b, ours), side: "named"}
	all := []*contender{selector, named}
	for _, commit := range against(compat.Releases[len(compat.Releases)-1][:7]) {
		if peers[commit] == nil {
			all = append(all, &contender{stage: newStage(b, build(b, commit)), side: commit})
		}
	}
	instances := count * (singles + size)
	for _, c := range all {
		fmt.Fprintf(os.Stderr, "bind: prepare %d Ready instances, %s\n", instances, c.side)
		for i := range matchingPools {
			c.grow(matchingPool(i), (instances-1-i)/matchingPools+1)
		}
		c.start()
	}
	for _, c := range all {
		c.served()
		c.quiet(settled)
	}
	for round, c := range rounds.Alternate(count, all...) {
		fmt.Fprintf(os.Stderr, "bind: round %d, %s\n", round, c.side)
		c.measure(round, size)
	}
	fmt.Printf("\n%d leases among %d matching pools, %d rounds\n", size, matchingPools, count)
	for _, c := range all {
		c.together.print(c.side)
		fmt.Printf("    alone:       %s\n", c.alone.Summary(1, "ms"))
	}
	for _, release := range all[2:] {
		fmt.Printf("named: against %s: %s\n", release.side, named.against(release))
	}
	fmt.Printf("selector: against named: %s\n", selector.against(named))
}

func (c *contender) measure(round, size int) {
	c.b.Helper()
	var alone rounds.Sample
	for i := range singles {
		alone = append(alone, milliseconds(c.leases(fmt.Sprintf("single%d-%d", round, i), 1, c.next(1)).took))
		c.quiet(200 * time.Millisecond) // the writes that follow a bind are not the next one's cost
	}
	c.alone = append(c.alone, alone.Median())
	kind := "named"
	if c.selects {
		kind = "selector"
	}
	c.together = append(c.together, c.bind(fmt.Sprint(kind, round), size, c.next(size)))
}

// next returns the pools of the next n leases. Named ones take the pools in turn.
func (c *contender) next(n int) func(int) string {
	first := c.leased
	c.leased += n
	if c.selects {
		return func(int) string { return anyPool }
	}
	return func(i int) string { return matchingPool(first + i) }
}

func (c *contender) against(other *contender) string {
	return fmt.Sprintf("time alone %s, time at once %s, CPU %s",
		ratio(c.alone, other.alone), ratio(other.together.rate(), c.together.rate()), ratio(c.together.cpu(), other.together.cpu()))
}
