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
	"syscall"

	"opdev.io/guestcluster/test/internal/rounds"
	"opdev.io/guestcluster/test/internal/timeline"
	"opdev.io/guestcluster/test/rigtest"
)

var coldPhases = []timeline.Phase{
	{Name: "controller: create the nodes and the run", Until: `^PipelineRun .*: created`},
	{Name: "Tekton: create the step's pod", Until: `^Pod .*-provision-.*: created`},
	{Name: "kubelet: start the pods; nodes boot", Until: `all nodes have booted`},
	{Name: "step: start the control plane", Until: `control plane started`},
	{Name: "step: join", Until: `: joined`},
	{Name: "step: Nodes are Ready", Until: `all nodes are Ready`},
	{Name: "step: kubelets and DNS answer", Until: `the cluster is ready`},
	{Name: "kubelet, Tekton: end the run", Until: `^PipelineRun .*: ended`},
	{Name: "controller: probe; the benchmark's query"},
}

func main() {
	var b bench
	flag.IntVar(&b.rounds, "rounds", rounds.Default, "number of measurements of each side")
	flag.BoolVar(&b.withBaseline, "baseline", true, "also measure the script")
	flag.BoolVar(&b.events, "events", false, "print the events from which the profile is computed")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := b.run(ctx)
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
	dns, pod rounds.Sample
}

func (b *bench) run(ctx context.Context) error {
	if b.rounds < 1 {
		return fmt.Errorf("ROUNDS is %d: use 1 or more", b.rounds)
	}
	baseline, product := &side{name: "baseline", measure: b.baseline}, &side{name: "guestcluster", measure: b.product}
	sides := []*side{product}
	if b.withBaseline {
		sides = append(sides, baseline)
	}
	if err := b.compare(ctx, sides); err != nil {
		return err
	}
	b.timeline.PrintProfile(os.Stdout, "cold", coldPhases, b.cold)
	for _, s := range sides {
		fmt.Printf("%-8s %-13s DNS %s   Ready pod %s\n", "median", s.name, s.dns.Summary(1, "s"), s.pod.Summary(1, "s"))
	}
	if b.withBaseline {
		fmt.Printf("pod: cold %.2f of baseline, warm %.2f of baseline\n", product.dns.Median()/baseline.dns.Median(), product.pod.Median()/baseline.pod.Median())
	}
	return nil
}

func (b *bench) compare(ctx context.Context, sides []*side) (err error) {
	dir, err := os.MkdirTemp("", "podbench")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	b.archive = filepath.Join(dir, "app.tar")
	if b.rig, err = rigtest.Connect(); err != nil {
		return err
	}
	if b.pool, err = b.rig.PodPool("pod-bench", workers); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, b.pool.Stop(ctx)) }()
	if err := errors.Join(rigtest.SaveApp(b.archive, app, false), b.pool.CreateNamespace(ctx)); err != nil {
		return err
	}
	fmt.Println("three nodes; DNS is timed from no cluster, a Ready pod from no cluster (baseline) or a warm pool (guestcluster)")
	for round, s := range rounds.Alternate(b.rounds, sides...) {
		syscall.Sync() // earlier writes must not slow this side
		dns, pod, err := s.measure(ctx)
		if err != nil {
			return fmt.Errorf("%s: %w", s.name, err)
		}
		fmt.Printf("round %-2d %-13s DNS %.1f s   Ready pod %.1f s\n", round, s.name, dns, pod)
		s.dns, s.pod = append(s.dns, dns), append(s.pod, pod)
	}
	return nil
}
