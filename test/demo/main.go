// Command demo runs the main job on the rig as a CI team would: a pool, a CI
// namespace, a pipeline that acquires a cluster, tests on it and releases it.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"time"

	"opdev.io/guestcluster/test/rigtest"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	began := time.Now()
	started := flag.Int64("started", began.Unix(), "when the whole demo began, setting up included (Unix time)")
	topology := flag.String("topology", "pod", "pod, crc, hcp, host, host-ha, capi, custom, remote or operator")
	preset := flag.String("preset", "", "okd for an OKD pool (crc)")
	flag.Parse()
	total := func() int64 { return time.Now().Unix() - *started }
	if err := run(ctx, began, *topology, *preset); err != nil {
		fmt.Fprintf(os.Stderr, "demo: failed after %d s: %v\n", total(), err)
		os.Exit(1)
	}
	if scene := scenes[*topology]; *topology == "pod" {
		fmt.Printf("To lease a cluster yourself, run make kubectl-guestcluster rig-shell, and in that shell:\n"+
			"  bin/kubectl-guestcluster run -n %s --pool %s/%s -- kubectl get nodes\n", ciNamespace, scene.poolNamespace(), scene.pool)
	}
	fmt.Printf("demo: main job %.0f s, setting up before it %d s\n", time.Since(began).Seconds(), began.Unix()-*started)
	fmt.Printf("demo: passed in %d s; make rig-shell opens a shell in the cluster, make rig-down stops it\n", total())
	if *topology == "remote" || *topology == "operator" {
		fmt.Println(*topology + ": ok")
	}
}

func run(ctx context.Context, began time.Time, topology, preset string) (err error) {
	scene, ok := scenes[topology]
	if !ok {
		return fmt.Errorf("no topology is named %q: set TOPOLOGY=pod, crc, hcp, host, host-ha, capi, custom, remote or operator", topology)
	}
	if topology == "crc" && preset == "okd" {
		scene = okdScene
	}
	rig, err := rigtest.Connect()
	if err != nil {
		return err
	}
	d := &demo{Rig: rig, scene: scene, slow: topology == "crc" && rig.Emulates(), began: began}
	defer func() { err = errors.Join(err, d.stopHosts(ctx)) }()
	for _, step := range d.stages() {
		stageBegan := time.Now()
		if err := withProgress(step.name, d.say, func() error { return step.do(ctx) }); err != nil {
			return fmt.Errorf("%s: %w", step.name, err)
		}
		fmt.Printf("%5.0f s  %s\n", time.Since(stageBegan).Seconds(), step.name)
	}
	if d.result != nil {
		fmt.Println(d.result)
	} else {
		d.printTimes()
	}
	return nil
}

type stage struct {
	name string
	do   func(context.Context) error
}

func (d *demo) stages() []stage {
	if d.scene.setUp == nil {
		return d.scene.test(d)
	}
	stages := []stage{
		{"set up the pool's and the CI's namespaces", d.setUp},
		{"wait for a warm cluster", d.waitForSpare},
	}
	if d.scene.test != nil {
		return append(stages, d.scene.test(d)...)
	}
	return append(stages,
		stage{"run " + d.scene.file, d.runPipeline},
		stage{"check that the cluster was released and replaced", d.checkReplaced})
}
