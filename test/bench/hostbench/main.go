// Command hostbench compares the host topology with a script of ssh and kubeadm
// on the same test hosts. README.md describes the method.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"opdev.io/guestcluster/test/internal/rounds"
	"opdev.io/guestcluster/test/internal/timeline"
	"opdev.io/guestcluster/test/rigtest"
)

const namespace = "host-bench"

// The sides of a comparison.
const (
	product  = "guestcluster"
	baseline = "baseline"
)

type bench struct {
	rounds                         int
	machines, withBaseline, events bool

	rig      *rigtest.Rig
	pool     *rigtest.HostPool
	timeline timeline.Timeline
}

func main() {
	var b bench
	flag.IntVar(&b.rounds, "rounds", rounds.Default, "number of measurements of each side")
	flag.BoolVar(&b.machines, "capi", false, "measure machines of Cluster API instead of a pool")
	flag.BoolVar(&b.withBaseline, "baseline", true, "also measure the script")
	flag.BoolVar(&b.events, "events", false, "print the events from which a pool's profile is computed")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := b.run(ctx)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "bench-host:", err)
		os.Exit(1)
	}
}

func (b *bench) run(ctx context.Context) (err error) {
	if b.rounds < 1 {
		return fmt.Errorf("ROUNDS is %d: use 1 or more", b.rounds)
	}
	if b.rig, err = rigtest.Connect(); err != nil {
		return err
	}
	if b.machines {
		return b.compareMachines(ctx)
	}
	return b.comparePools(ctx)
}

// sides begins with Guestcluster, whose bootstrap data the baseline of Cluster API needs.
func (b *bench) sides() []string {
	if b.withBaseline {
		return []string{product, baseline}
	}
	return []string{product}
}
