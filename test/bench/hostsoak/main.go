// Command hostsoak leases the same two test hosts again and again, and inspects
// them after each reset. README.md describes the method.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"math/rand/v2"
	"os"
	"os/signal"
	"syscall"

	"opdev.io/guestcluster/test/wear"
)

var progress = log.New(os.Stdout, "", log.Ltime)

// result counts what the leases so far have cost.
type result struct {
	leases, quarantined int
	// calledFor are the quarantines that the owner's actions call for. quarantined leaves them out.
	calledFor int
	// reboots includes needlessReboots.
	reboots, needlessReboots int
	// leftovers has each one once, however many leases it outlasts.
	leftovers map[string]bool
}

func main() {
	count := flag.Int("leases", 50, "number of leases")
	seed := flag.Uint64("seed", uint64(rand.Uint32()), "selects what happens in each lease; random by default")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	r := &result{leftovers: map[string]bool{}}
	err := run(ctx, *seed, *count, r)
	stop()
	fmt.Printf("reboots: %d for an unknown chain, %d others; SEED=%d\n", r.reboots-r.needlessReboots, r.needlessReboots, *seed)
	fmt.Printf("quarantines that the owner called for and repaired: %d\n", r.calledFor)
	fmt.Printf("soak: %d leases, %d quarantined, %d leftovers\n", r.leases, r.quarantined, len(r.leftovers))
	if r.needlessReboots > 0 {
		err = errors.Join(err, errors.New("a reset rebooted a host that had no unknown chain"))
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "soak failed:", err)
	}
	if err != nil || len(r.leftovers) > 0 {
		os.Exit(1)
	}
}

func run(ctx context.Context, seed uint64, count int, r *result) (err error) {
	if count < 1 {
		return fmt.Errorf("LEASES is %d: use 1 or more", count)
	}
	s, err := newSoak(r)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.pool.Stop(ctx)) }()
	progress.Printf("start two hosts for %d leases, SEED=%d", count, seed)
	if err := s.start(ctx); err != nil {
		return err
	}
	for number, lease := range wear.Leases(seed, count) {
		if err := s.lease(ctx, number, lease); err != nil {
			return fmt.Errorf("lease %d: %w", number, err)
		}
	}
	return nil
}
