package bind

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"opdev.io/guestcluster/test/internal/broker"
	"opdev.io/guestcluster/test/internal/process"
	"opdev.io/guestcluster/test/internal/server"
)

const (
	matchingPools = 100
	// singles are leased one after the other, before the burst.
	singles = 25
)

// compareSelectors binds named leases in one namespace of 100 pools, and leases with a selector in another.
func compareSelectors(b *testing.B, size int) {
	binary, err := process.Build(b.Context(), b.TempDir())
	if err != nil {
		b.Fatal(err)
	}
	s, err := server.Start(b.Context(), server.Options{Tekton: true, Prepare: func(ctx context.Context, s *server.Server) error { return process.Install(ctx, s, nil) }})
	if err != nil {
		b.Fatal(err)
	}
	defer func() { _ = s.Stop() }()
	guests := broker.NewGuests(b)
	named, selected := newFarm(b, s, guests), newFarm(b, s, guests)
	name := func(i int) string { return fmt.Sprint("pool-", i%matchingPools) }
	for _, f := range []*farm{named, selected} {
		f.must(process.Allow(b.Context(), s, f.namespace))
		for i := range matchingPools {
			f.grow(name(i), (singles+size-1-i)/matchingPools+1)
		}
	}
	config, err := process.ConfigOf(s)
	named.must(err)
	controller := process.Start(b, process.Options{Binary: binary, Name: "controller", Config: config, Guests: guests.Address(), Domain: broker.Domain})
	defer controller.Kill()
	named.served()
	selected.served()
	named.quiet(3 * time.Second)

	var alone, together [2]burst
	cases := []struct {
		label string
		farm  *farm
		pool  func(int) string
	}{{"named   ", named, name}, {"selector", selected, func(int) string { return anyPool }}}
	for i := range singles {
		for n, c := range cases {
			one := c.farm.leases(fmt.Sprint("single", i), 1, func(int) string { return c.pool(i) })
			alone[n].each = append(alone[n].each, one.took)
			time.Sleep(200 * time.Millisecond) // the writes that follow a bind are not the next one's cost
		}
	}
	fmt.Printf("\n%d leases among %d matching pools\n", size, matchingPools)
	for n, c := range cases {
		slices.Sort(alone[n].each)
		c.farm.quiet(2 * time.Second)
		before, cpu := countCalls(b, s), cpuOf(controller.PID())
		together[n] = c.farm.leases("job", size, func(i int) string { return c.pool(singles + i) })
		c.farm.quiet(2 * time.Second)
		fmt.Printf("  %s alone %s; at once %s; controller CPU %.1f ms each\n    writes: %s\n", c.label, alone[n].percentile(0.5).Round(100*time.Microsecond), together[n],
			(cpuOf(controller.PID())-cpu).Seconds()*1000/float64(size), countCalls(b, s).since(before).per(size))
	}
	fmt.Printf("selector: %.2f of the time of a named lease alone, %.2f at once\n",
		alone[1].percentile(0.5).Seconds()/alone[0].percentile(0.5).Seconds(), together[0].rate()/together[1].rate())
}
