package main

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"opdev.io/guestcluster/test/rigtest"
)

// scene is a topology to show the main job on.
type scene struct {
	// file has the Pipeline. Its run has the same name in examples/runs.
	file string
	// run is the file of the run, if it is not in examples/runs.
	run  string
	pool string
	// namespace is the pool's, if it is not poolNamespace.
	namespace string
	patience  time.Duration
	setUp     func(context.Context, *demo) error
	// test replaces the stages that run the pipeline and check the replacement; without setUp, all stages.
	test func(*demo) []stage
}

func (s scene) poolNamespace() string { return cmp.Or(s.namespace, poolNamespace) }

// The examples that the scenes run.
const (
	ciPipeline       = "examples/ci-pipeline.yaml"
	workloadPipeline = "examples/workload-pipeline.yaml"
	imagePipeline    = "examples/image-pipeline.yaml"
)

var scenes = map[string]scene{
	"pod":     {file: imagePipeline, pool: "pod-pool", namespace: rigtest.PodExampleNamespace, patience: 10 * time.Minute, setUp: setUpPods, test: podStages},
	"crc":     {file: ciPipeline, pool: examplePool, patience: 25 * time.Minute, setUp: setUpCRC},
	"hcp":     {file: ciPipeline, pool: "hcp-pool", patience: 10 * time.Minute, setUp: setUpHCP},
	"custom":  {file: ciPipeline, pool: "demo-pool", patience: 10 * time.Minute, setUp: setUpCustom},
	"host":    {file: workloadPipeline, pool: "host-pool", patience: 10 * time.Minute, setUp: setUpHosts, test: hostStages},
	"host-ha": {test: hostHAStages},
	"capi":    {test: capiStages},
	"remote":  {test: remoteStages},

	"operator": operatorScene,
}

func setUpCustom(ctx context.Context, d *demo) error {
	d.say("building the example's step, applying its Pipeline and pool")
	return d.Apply(ctx, "", "examples/custom-topology/")
}

func setUpCRC(ctx context.Context, d *demo) error {
	return setUpExample(ctx, d, "examples/crc/")
}

// okdScene replaces the scene of crc for the preset okd.
var okdScene = scene{file: ciPipeline, pool: "okd-pool", patience: 25 * time.Minute, setUp: setUpOKD}

func setUpOKD(ctx context.Context, d *demo) error {
	const namespace, pool = "examples/crc/namespace.yaml", "examples/crc/okd-pool.yaml"
	d.say("publishing the test guest as OKD " + rigtest.OKDVersion + " in the rig's quay.io")
	if err := d.PublishBundle(ctx, rigtest.OKDVersion); err != nil {
		return err
	}
	d.say("applying " + namespace + " and " + pool + ", but no pull secret")
	if err := d.Apply(ctx, "", namespace, pool); err != nil || !d.slow {
		return err
	}
	return d.PatchPool(ctx, d.scene.pool, `{"minSize":1,"warmSpares":0}`)
}

func setUpHCP(ctx context.Context, d *demo) error {
	if err := d.Apply(ctx, "", "examples/hcp/rbac.yaml"); err != nil {
		return err
	}
	return setUpExample(ctx, d, "examples/hcp/")
}

// setUpExample does what the README beside a pool tells an admin to do.
func setUpExample(ctx context.Context, d *demo, dir string) error {
	namespace, pool := dir+"namespace.yaml", dir+"pool.yaml"
	d.say("applying " + namespace + ", a pull secret and " + pool)
	if err := d.Apply(ctx, "", namespace); err != nil {
		return err
	}
	if err := d.ApplyText(ctx, poolNamespace, rigtest.PullSecret("pull-secret")); err != nil {
		return fmt.Errorf("apply the pull secret: %w", err)
	}
	if err := d.Apply(ctx, "", pool); err != nil || !d.slow {
		return err
	}
	return d.PatchPool(ctx, d.scene.pool, `{"warmSpares":0}`)
}
