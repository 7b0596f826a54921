// Command podbench compares pools of type pod with kind's commands in the same pods.
// The method is in test/README.md.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"syscall"

	"opdev.io/guestcluster/test/rigtest"
)

func main() {
	rounds := flag.Int("rounds", 3, "number of measurements of each side")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx, *rounds)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "bench-pod:", err)
		os.Exit(1)
	}
}

// side has the seconds of each round until DNS works, and until a pod of the job's image is Ready.
type side struct {
	name     string
	measure  func(context.Context) (dns, pod float64, err error)
	dns, pod []float64
}

func run(ctx context.Context, rounds int) error {
	if rounds < 1 {
		return fmt.Errorf("ROUNDS is %d: use 1 or more", rounds)
	}
	baseline, product, err := compare(ctx, rounds)
	if err != nil {
		return err
	}
	for _, s := range []*side{baseline, product} {
		fmt.Printf("%-8s %-13s DNS %s   Ready pod %s\n", "median", s.name, summary(s.dns), summary(s.pod))
	}
	fmt.Printf("pod: cold %.2f of baseline, warm %.2f of baseline\n", median(product.dns)/median(baseline.dns), median(product.pod)/median(baseline.pod))
	return nil
}

func compare(ctx context.Context, rounds int) (baseline, product *side, err error) {
	dir, err := os.MkdirTemp("", "podbench")
	if err != nil {
		return nil, nil, err
	}
	defer os.RemoveAll(dir)
	b := &bench{archive: filepath.Join(dir, "app.tar")}
	if b.rig, err = rigtest.Connect(); err != nil {
		return nil, nil, err
	}
	if b.pool, err = b.rig.PodPool("pod-bench", workers); err != nil {
		return nil, nil, err
	}
	defer func() { err = errors.Join(err, b.pool.Stop(ctx)) }()
	if err := errors.Join(rigtest.SaveApp(b.archive, app, false), b.pool.CreateNamespace(ctx)); err != nil {
		return nil, nil, err
	}
	fmt.Println("three nodes; DNS is timed from no cluster, a Ready pod from no cluster (baseline) or a warm pool (guestcluster)")
	baseline, product = &side{name: "baseline", measure: b.baseline}, &side{name: "guestcluster", measure: b.product}
	order := []*side{baseline, product}
	for round := range rounds {
		for _, s := range order {
			syscall.Sync() // earlier writes must not slow this side
			dns, pod, err := s.measure(ctx)
			if err != nil {
				return nil, nil, fmt.Errorf("%s: %w", s.name, err)
			}
			fmt.Printf("round %-2d %-13s DNS %.1f s   Ready pod %.1f s\n", round+1, s.name, dns, pod)
			s.dns, s.pod = append(s.dns, dns), append(s.pod, pod)
		}
		slices.Reverse(order)
	}
	return baseline, product, nil
}

func summary(seconds []float64) string {
	return fmt.Sprintf("%.1f s (%.1f to %.1f)", median(seconds), slices.Min(seconds), slices.Max(seconds))
}

func median(values []float64) float64 {
	sorted := slices.Sorted(slices.Values(values))
	return (sorted[(len(sorted)-1)/2] + sorted[len(sorted)/2]) / 2
}
