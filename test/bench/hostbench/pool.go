package main

import (
	"context"
	"errors"
	"fmt"
	"os"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/rounds"
	"opdev.io/guestcluster/test/internal/timeline"
	"opdev.io/guestcluster/test/rigtest"
)

// results has the figures of one side, in seconds.
type results struct{ provision, reset, turnover rounds.Sample }

func (r *results) add(round int, side string, provision, reset, turnover float64) {
	fmt.Printf("round %-2d %-13s provision %5.1f s   reset %5.1f s   turnover %5.1f s\n", round, side, provision, reset, turnover)
	r.provision, r.reset, r.turnover = append(r.provision, provision), append(r.reset, reset), append(r.turnover, turnover)
}

// cycle is one round of Guestcluster.
type cycle struct{ provision, reset, turnover timeline.Span }

func (b *bench) comparePools(ctx context.Context) (err error) {
	if b.pool, err = b.rig.HostPool(namespace, 20, 21, 22); err != nil {
		return err
	}
	b.pool.Pool.Spec.MinSize = 0
	b.pool.Pool.Spec.Template.Host.CNI = "" // the baseline has the default pod network
	sampling, stopSampling := context.WithCancel(ctx)
	defer stopSampling()
	sampled := make(chan peaks, 1)
	go func() { sampled <- sampleSteps(sampling) }()

	fmt.Println("one control plane and two workers; both sides start with empty caches and work on hosts in parallel")
	figures, cycles, err := b.alternate(ctx)
	if err != nil {
		return err
	}
	stopSampling()
	b.printProfiles(cycles)
	for _, side := range b.sides() {
		r := figures[side]
		fmt.Printf("%-8s %-13s provision %s   reset %s   turnover %s\n", "median", side, r.provision.Summary(1, "s"), r.reset.Summary(1, "s"), r.turnover.Summary(1, "s"))
	}
	memory, err := (<-sampled).print()
	if err != nil || !b.withBaseline {
		return err
	}
	ours, theirs := figures[product], figures[baseline]
	fmt.Printf("host: provision %.2f of baseline, reset %.2f of baseline, turnover %.2f of baseline, memory %d MiB\n",
		ours.provision.Median()/theirs.provision.Median(), ours.reset.Median()/theirs.reset.Median(), ours.turnover.Median()/theirs.turnover.Median(), memory)
	return nil
}

func (b *bench) alternate(ctx context.Context) (figures map[string]*results, cycles []cycle, err error) {
	figures = map[string]*results{product: {}, baseline: {}}
	for round, side := range rounds.Alternate(b.rounds, b.sides()...) {
		if side == baseline {
			provision, reset, err := b.baseline(ctx)
			if err != nil {
				return nil, nil, fmt.Errorf("baseline: %w", err)
			}
			figures[side].add(round, side, provision.Seconds(), reset.Seconds(), reset.Seconds()+provision.Seconds())
			continue
		}
		c, err := b.product(ctx)
		if b.events {
			for _, span := range []timeline.Span{c.provision, c.turnover, c.reset} {
				b.timeline.PrintEvents(os.Stdout, span)
			}
		}
		if err != nil {
			return nil, nil, err
		}
		figures[side].add(round, side, c.provision.Seconds(), c.reset.Seconds(), c.turnover.Seconds())
		cycles = append(cycles, c)
	}
	return figures, cycles, nil
}

// product builds two clusters on the same hosts. The pool replaces the first one, and not the second.
func (b *bench) product(ctx context.Context) (c cycle, err error) {
	defer func() { err = errors.Join(err, b.pool.Stop(ctx)) }()
	if err := b.pool.Start(ctx); err != nil {
		return c, err
	}
	recording, stop := context.WithCancel(ctx)
	defer stop()
	if err := b.timeline.Record(recording, b.rig, namespace); err != nil {
		return c, err
	}
	var cluster *rigtest.HostCluster
	c.provision, err = timeline.Measure(func() (err error) {
		cluster, err = b.pool.Acquire(ctx, "first")
		return err
	})
	if err != nil {
		return c, err
	}
	if c.turnover, err = b.release(ctx, cluster.Lease, 1, b.pool.WaitSpare); err != nil {
		return c, err
	}
	if cluster, err = b.pool.Acquire(ctx, "second"); err != nil {
		return c, err
	}
	c.reset, err = b.release(ctx, cluster.Lease, 0, func(ctx context.Context) error {
		_, err := b.pool.WaitHosts(ctx, v1alpha1.HostAvailable)
		return err
	})
	if err != nil {
		return c, err
	}
	return c, b.pool.WaitClean(ctx)
}

// release sets the pool's spares, and times the release of a lease until await returns.
func (b *bench) release(ctx context.Context, lease *v1alpha1.ClusterLease, spares int, await func(context.Context) error) (timeline.Span, error) {
	patch := fmt.Appendf(nil, `{"spec":{"warmSpares":%d}}`, spares)
	if _, err := b.rig.Guest.GuestclusterV1alpha1().ClusterPools(namespace).Patch(ctx, b.pool.Pool.Name, types.MergePatchType, patch, metav1.PatchOptions{}); err != nil {
		return timeline.Span{}, err
	}
	return timeline.Measure(func() error {
		if err := b.pool.Release(ctx, lease); err != nil {
			return err
		}
		return await(ctx)
	})
}
