package bind

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"opdev.io/guestcluster/test/internal/broker"
	"opdev.io/guestcluster/test/internal/process"
	"opdev.io/guestcluster/test/internal/server"
	"opdev.io/guestcluster/test/rig/apiserver"
)

const (
	// boskosSize is where Boskos is measured, by a sample of acquires: all of them would take hours.
	boskosSize, boskosSample = 5000, 200
	idle                     = 10 * time.Second
)

// sizes are the numbers of leases and Ready instances.
func sizes(b *testing.B) []int {
	b.Helper()
	var list []int
	for _, text := range strings.Fields(os.Getenv("SIZES")) {
		n, err := strconv.Atoi(text)
		if err != nil || n < pools || n%pools != 0 {
			b.Fatalf("SIZES has %q, want multiples of %d", text, pools)
		}
		list = append(list, n)
	}
	if len(list) == 0 {
		return []int{100, 1000, 5000, 10000}
	}
	return list
}

// round is what was measured with one number of leases on one API server.
type round struct {
	size                   int
	ours, floor, scheduler burst
	boskos                 burst
	writes                 calls
	idleWrites             int
	reconciles             float64
	controller, servers    time.Duration
	memory                 float64
	recovery               time.Duration
}

// BenchmarkBindBySelector uses the first size.
func BenchmarkBindBySelector(b *testing.B) { compareSelectors(b, max(sizes(b)[0], matchingPools)) }

// BenchmarkBind prints a table and, last, the figures of merit in one line.
func BenchmarkBind(b *testing.B) {
	binary, err := process.Build(b.Context(), b.TempDir())
	if err != nil {
		b.Fatal(err)
	}
	fmt.Println() // ends the line that go test has begun
	var rounds []round
	var ours []burst
	for _, size := range sizes(b) {
		r := measure(b, binary, size)
		r.print()
		rounds, ours = append(rounds, r), append(ours, r.ours)
	}
	last, boskos := rounds[len(rounds)-1], "-"
	for _, r := range rounds {
		if len(r.boskos.each) > 0 {
			boskos = fmt.Sprintf("%.1f", r.ours.rate()/r.boskos.rate())
		}
	}
	if first := rounds[0]; last.size > first.size {
		fmt.Printf("memory: %.1f MiB per 1000 instances with their leases\n", (last.memory-first.memory)*1000/float64(last.size-first.size))
	}
	fmt.Printf("bind: exponent %.2f, %.2f of floor, %.2f of kube-scheduler, %s of boskos at %d, %.2f writes per bind, idle writes %d, recovery %.1f s\n",
		exponent(ours), last.ours.rate()/last.floor.rate(), last.ours.rate()/last.scheduler.rate(), boskos, boskosSize,
		float64(last.protocol())/float64(last.size), last.idleWrites, last.recovery.Seconds())
}

// protocol counts the writes that bind: instanceRef, claimRef, Secret, Bound.
func (r round) protocol() int {
	return r.writes.sum("PUT clusterleases/status 200") + r.writes.sum("PATCH clusterinstances 200") + r.writes.sum("POST secrets 201")
}

func (r round) print() {
	n := float64(r.size)
	fmt.Printf("%d leases\n  ours           %s\n  bare writes    %s\n  kube-scheduler %s\n  boskos         %s\n", r.size, r.ours, r.floor, r.scheduler, r.boskos)
	fmt.Printf("  for each lease: %.1f reconciles, CPU %.1f ms of the controller and %.1f ms of API server and etcd, conflicts %.3f\n",
		r.reconciles/n, r.controller.Seconds()*1000/n, r.servers.Seconds()*1000/n, float64(r.writes.sum(" 409"))/n)
	fmt.Printf("  writes: %s\n  controller %.0f MiB; writes in %s of rest: %d; first bind after kill -9: %s\n",
		r.writes.per(r.size), r.memory, idle, r.idleWrites, r.recovery.Round(100*time.Millisecond))
}

func measure(b *testing.B, binary string, size int) round {
	b.Helper()
	fmt.Fprintf(os.Stderr, "bind: prepare %d Ready instances\n", size)
	s, err := server.Start(b.Context(), server.Options{Tekton: true, Prepare: func(ctx context.Context, s *server.Server) error { return process.Install(ctx, s, nil) }})
	if err != nil {
		b.Fatal(err)
	}
	defer func() { _ = s.Stop() }()
	guests := broker.NewGuests(b)
	f := newFarm(b, s, guests)
	config, err := process.ConfigOf(s)
	f.must(err)
	f.must(process.Allow(b.Context(), s, f.namespace))
	for i := range pools {
		f.grow(poolName(i), size/pools)
	}
	late := newFarm(b, s, guests) // else the benchmark's own list of all leases would slow the start
	f.must(process.Allow(b.Context(), s, late.namespace))
	late.grow("late", 2)
	start := func() *process.Process {
		return process.Start(b, process.Options{Binary: binary, Name: "controller", Config: config, Guests: guests.Address(), Domain: broker.Domain})
	}
	controller := start()
	f.served()
	f.quiet(3 * time.Second)
	r := round{size: size}
	r.bind(f, controller)
	controller.Kill()
	r.recover(late, start)

	bare := newFarm(b, s, guests)
	for i := range pools {
		bare.grow(poolName(i), size/pools)
	}
	r.floor = bare.floor(size)
	r.scheduler = newFarm(b, s, guests).schedule(size)
	if size == boskosSize {
		r.boskos = newFarm(b, s, guests).boskos(size, boskosSample)
	}
	return r
}

// bind measures one burst of leases and the rest after it.
func (r *round) bind(f *farm, controller *process.Process) {
	f.b.Helper()
	fmt.Fprintf(os.Stderr, "bind: bind %d leases\n", r.size)
	servers := []int{f.server.PID(apiserver.APIServer), f.server.PID(apiserver.Etcd)}
	before, reconciled := countCalls(f.b, f.server), f.reconciles(controller)
	own, theirs := cpuOf(controller.PID()), cpuOf(servers...)
	r.ours = f.leases("job", r.size, poolName)
	f.quiet(3 * time.Second)
	r.writes = countCalls(f.b, f.server).since(before)
	r.reconciles = f.reconciles(controller) - reconciled
	r.controller, r.servers, r.memory = cpuOf(controller.PID())-own, cpuOf(servers...)-theirs, memoryOf(controller.PID())
	rest := countCalls(f.b, f.server)
	time.Sleep(idle) // the time that is measured
	for _, n := range countCalls(f.b, f.server).since(rest) {
		r.idleWrites += n
	}
}

// recover measures from the start of a controller whose predecessor was killed
// to the first lease that it binds.
func (r *round) recover(f *farm, start func() *process.Process) {
	f.b.Helper()
	began := time.Now()
	controller := start()
	f.leases("late", 1, func(int) string { return "late" })
	r.recovery = time.Since(began)
	controller.Kill()
}

func (f *farm) reconciles(p *process.Process) float64 {
	f.b.Helper()
	n, err := p.Reconciles()
	if err != nil {
		f.b.Fatal(err)
	}
	return n
}
