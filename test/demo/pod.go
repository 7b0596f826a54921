package main

import (
	"context"
	"strings"

	"opdev.io/guestcluster/test/rigtest"
)

func setUpPods(ctx context.Context, d *demo) error {
	const namespace, pool = "examples/pod/namespace.yaml", "examples/pod/pool.yaml"
	d.say("applying " + namespace + " and " + pool)
	return d.Apply(ctx, "", namespace, pool)
}

func podStages(d *demo) []stage {
	return []stage{
		{"run " + d.scene.file, d.testImage},
		{"check that the cluster was released and replaced", d.checkReplaced},
	}
}

func (d *demo) testImage(ctx context.Context) error {
	if err := d.runPipeline(ctx); err != nil {
		return err
	}
	nodes, err := d.WorkloadNodes(ctx, ciNamespace, d.run)
	if err != nil {
		return err
	}
	d.mark(rigtest.WorkloadService + " answered from volumes on nodes " + strings.Join(nodes, " and "))
	return nil
}
