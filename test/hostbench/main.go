// Command hostbench compares the host topology with a script of ssh and kubeadm
// on the same test hosts. README.md describes the method.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/rigtest"
)

const namespace = "host-bench"

type bench struct {
	rig  *rigtest.Rig
	pool *rigtest.HostPool
}

func main() {
	rounds := flag.Int("rounds", 3, "number of measurements of each side")
	machines := flag.Bool("capi", false, "measure machines of Cluster API instead of a pool")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx, *rounds, *machines)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "bench-host:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, rounds int, machines bool) (err error) {
	if rounds < 1 {
		return fmt.Errorf("ROUNDS is %d: use 1 or more", rounds)
	}
	var b bench
	if b.rig, err = rigtest.Connect(); err != nil {
		return err
	}
	if machines {
		return b.compareMachines(ctx, rounds)
	}
	if b.pool, err = b.rig.HostPool(namespace, 20, 21, 22); err != nil {
		return err
	}
	b.pool.Pool.Spec.MinSize = 0

	sampling, stopSampling := context.WithCancel(ctx)
	sampled := make(chan peaks, 1)
	go func() { sampled <- sampleSteps(sampling) }()
	baseline, product, err := b.compare(ctx, rounds)
	stopSampling()
	if err != nil {
		return err
	}
	baseline.print("median", "baseline")
	product.print("median", "guestcluster")
	memory, err := (<-sampled).print()
	if err != nil {
		return err
	}
	fmt.Printf("host: provision %.2f of baseline, reset %.2f of baseline, memory %d MiB\n",
		product.provision/baseline.provision, product.reset/baseline.reset, memory)
	return nil
}

// compare alternates between the two sides and returns their medians.
func (b *bench) compare(ctx context.Context, rounds int) (baseline, product times, err error) {
	fmt.Println("one control plane and two workers; both sides start with empty caches and work on hosts in parallel")
	var baselines, products []times
	for n := range rounds {
		round := fmt.Sprint("round ", n+1)
		if baseline, err = b.baseline(ctx); err != nil {
			return times{}, times{}, fmt.Errorf("baseline: %w", err)
		}
		baseline.print(round, "baseline")
		if product, err = b.product(ctx); err != nil {
			return times{}, times{}, err
		}
		product.print(round, "guestcluster")
		baselines, products = append(baselines, baseline), append(products, product)
	}
	return medians(baselines), medians(products), nil
}

func (b *bench) product(ctx context.Context) (_ times, err error) {
	defer func() { err = errors.Join(err, b.pool.Stop(ctx)) }()
	if err := b.pool.Start(ctx); err != nil {
		return times{}, err
	}
	var cluster *rigtest.HostCluster
	took, err := measure(func() (err error) {
		cluster, err = b.pool.Acquire(ctx, "bench")
		return err
	}, func() error {
		if err := b.pool.Release(ctx, cluster.Lease); err != nil {
			return err
		}
		_, err := b.pool.WaitHosts(ctx, v1alpha1.HostAvailable)
		return err
	})
	if err != nil {
		return times{}, err
	}
	return took, b.pool.WaitClean(ctx)
}
