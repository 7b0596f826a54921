package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"opdev.io/guestcluster/internal/bootstrap"
	"opdev.io/guestcluster/internal/version"
)

func start(ctx context.Context, args []string, stdout, stderr io.Writer) error {
	o, err := parseFlags(args, stdout, stderr)
	if err != nil {
		return err
	}
	o.Files, o.Available = localFiles{}, bootstrap.OperatorsAvailable
	o.OnStage = func(stage bootstrap.Stage, began time.Time) {
		fmt.Fprintln(stdout, began.UTC().Format(time.RFC3339), stage)
	}
	if err := o.loadAssets(); err != nil {
		return fmt.Errorf("asset directory %s: %w", o.assetDir, err)
	}
	lock, err := lockDirectory(o.kubernetesDir)
	if err != nil {
		return err
	}
	defer lock.Close()
	fmt.Fprintf(stdout, "cluster-bootstrap %s: assets %.12s, static pods: %d, manifests: %d, control-plane replicas: %d\n",
		version.String(), o.ID, len(o.StaticPods), len(o.Manifests.Pending), o.Replicas)
	running, stopLog := context.WithCancel(ctx)
	var readiness sync.WaitGroup
	readiness.Go(func() { bootstrap.LogReadiness(running, o.Temporary, stderr) })
	err = bootstrap.Run(ctx, o.Config)
	stopLog()
	readiness.Wait()
	switch {
	case err != nil && ctx.Err() != nil:
		return fmt.Errorf("%w; run the command again to resume", context.Cause(ctx))
	case errors.Is(err, bootstrap.ErrTearDown): // the cluster works, so the installer must continue
		fmt.Fprintf(stderr, "Warning: %v; run the command again to retry\n", err)
		return nil
	}
	return err
}
