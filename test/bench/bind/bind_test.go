//go:build integration && linux

package bind

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"opdev.io/guestcluster/test/compat"
	"opdev.io/guestcluster/test/internal/process"
	"opdev.io/guestcluster/test/internal/rounds"
)

const (
	// boskosSample is how many acquisitions are timed: all of them would take hours.
	boskosSample = 200
	idle         = 10 * time.Second
)

// BenchmarkBind prints tables, and the figures of merit in the last line of each case.
func BenchmarkBind(b *testing.B) {
	size := matchingPools
	if os.Getenv("CASE") == "selector" { // else SIZES is for the bursts, which can be far larger
		size = sizes(b, size)[0]
	}
	b.Run("selector", func(b *testing.B) { compareSelectors(b, size) })
	b.Run("burst", compareBursts)
}

// peers serve a burst without Guestcluster.
var peers = map[string]func(f *farm, size int) burst{
	"writes": func(f *farm, size int) burst {
		f.growPools(size)
		return f.floor(size)
	},
	"kube-scheduler": (*farm).schedule,
	"boskos":         func(f *farm, size int) burst { return f.boskos(size+1, min(size, boskosSample)) }, // one shows that it has started
}

// aftermath is what the working tree's controller does after a burst.
type aftermath struct {
	memory, idleWrites float64
	recovery           time.Duration
}

// bursts are the rounds of one size.
type bursts struct {
	sides map[string]trials
	after []aftermath
}

func compareBursts(b *testing.B) {
	others := against(compat.Releases[0][:7], "writes", "kube-scheduler")
	sides, all, count := append([]string{workingTree}, others...), sizes(b, 1000), roundCount(b)
	versions := map[string]version{}
	for _, side := range sides {
		if peers[side] == nil {
			versions[side] = build(b, side)
		} else {
			versions[side] = versions[workingTree]
		}
	}
	fmt.Println() // ends the line that go test has begun
	var last bursts
	var rates, memory []float64
	for _, size := range all {
		last = bursts{sides: map[string]trials{}}
		for round, side := range rounds.Alternate(count, sides...) {
			fmt.Fprintf(os.Stderr, "bind: %d leases, round %d, %s\n", size, round, side)
			last.measure(newStage(b, versions[side]), side, size, round)
		}
		fmt.Printf("%d leases, %d rounds\n", size, count)
		for _, side := range sides {
			last.sides[side].print(side)
		}
		fmt.Printf("  afterwards:    controller %s; writes in %s of rest: %s; first bind after kill -9: %s\n",
			last.memory().Summary(0, "MiB"), idle, last.idleWrites().Summary(0, ""), last.recovery().Summary(1, "s"))
		rates, memory = append(rates, last.sides[workingTree].rate().Median()), append(memory, last.memory().Median())
	}
	if n := len(all) - 1; all[n] > all[0] {
		fmt.Printf("growth: exponent %.2f, %.1f MiB per 1000 instances with their leases\n", exponent(all, rates), (memory[n]-memory[0])*1000/float64(all[n]-all[0]))
	}
	fmt.Println("bind:", last.merit(others))
}

// measure adds one trial, and stops the stage.
func (r *bursts) measure(s *stage, side string, size, round int) {
	s.b.Helper()
	defer func() { s.must(s.server.Stop()) }()
	if peer := peers[side]; peer != nil {
		r.sides[side] = append(r.sides[side], trial{burst: peer(s.farm, size)})
		return
	}
	s.growPools(size)
	late := newFarm(s.b, s.server, s.guests) // else the benchmark's own list of all leases would slow the start
	s.must(process.Allow(s.b.Context(), s.server, late.namespace))
	late.grow("late", 2)
	s.start()
	defer func() { s.controller.Kill() }()
	s.served()
	s.quiet(settled)
	r.sides[side] = append(r.sides[side], s.bind(fmt.Sprint("burst", round), size, poolName))
	if side == workingTree {
		r.after = append(r.after, s.restAndRecover(late))
	}
}

// restAndRecover counts the writes at rest, kills the controller, and times the first bind of the next one.
func (s *stage) restAndRecover(late *farm) aftermath {
	s.b.Helper()
	after, written := aftermath{memory: memoryOf(s.controller.PID())}, countCalls(s.b, s.server)
	select {
	case <-time.After(idle):
	case <-s.b.Context().Done():
	}
	after.idleWrites = countCalls(s.b, s.server).Since(written).Total()
	s.controller.Kill()
	began := time.Now()
	s.start()
	late.leases("late", 1, func(int) string { return "late" })
	after.recovery = time.Since(began)
	return after
}

func (r bursts) memory() rounds.Sample {
	return rounds.Of(r.after, func(a aftermath) float64 { return a.memory })
}

func (r bursts) idleWrites() rounds.Sample {
	return rounds.Of(r.after, func(a aftermath) float64 { return a.idleWrites })
}

func (r bursts) recovery() rounds.Sample {
	return rounds.Of(r.after, func(a aftermath) float64 { return a.recovery.Seconds() })
}

func (r bursts) merit(others []string) string {
	ours := r.sides[workingTree]
	parts := []string{fmt.Sprintf("%.1f reconciles, %.2f writes and %.1f ms of CPU per bind", ours.reconciles().Median(), ours.protocol().Median(), ours.cpu().Median())}
	for _, side := range others {
		part := fmt.Sprintf("against %s: rate %s", side, ratio(ours.rate(), r.sides[side].rate()))
		if peers[side] == nil {
			part += ", CPU " + ratio(ours.cpu(), r.sides[side].cpu())
		}
		parts = append(parts, part)
	}
	return strings.Join(parts, "; ")
}
