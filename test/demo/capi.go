package main

import (
	"context"
	"errors"
	"fmt"

	"opdev.io/guestcluster/test/internal/capi"
)

type capiDemo struct {
	*demo
	cluster *capi.Cluster
	answer  string
}

func capiStages(d *demo) []stage {
	c := &capiDemo{demo: d}
	d.result = c
	return []stage{
		{"clusterctl init, and boot two hosts", c.install},
		{"clusterctl generate cluster | kubectl apply", c.create},
		{"run the workload", c.runWorkload},
		{"delete the Cluster and inspect the hosts", c.delete},
	}
}

func (c *capiDemo) String() string { return c.answer }

func (c *capiDemo) install(ctx context.Context) error {
	pool, err := c.HostPool("capi-demo", 85, 86)
	if err != nil {
		return err
	}
	c.cluster = &capi.Cluster{Rig: c.Rig, Pool: pool, Log: c.say}
	c.cleanUp = func() error {
		c.say("stopping the hosts and removing Cluster API")
		return errors.Join(c.cluster.Stop(ctx), capi.Uninstall(ctx, c.Rig))
	}
	if err := capi.Install(ctx, c.Rig); err != nil {
		return err
	}
	return c.cluster.StartHosts(ctx)
}

func (c *capiDemo) create(ctx context.Context) error {
	if err := c.cluster.Create(ctx); err != nil {
		return err
	}
	c.mark("Cluster created")
	if err := c.cluster.Connect(ctx); err != nil {
		return err
	}
	c.mark("pod network applied with the output of clusterctl get kubeconfig")
	if _, err := c.cluster.WaitReady(ctx, 2); err != nil {
		return err
	}
	c.mark("two Machines are Ready")
	description, err := c.cluster.Describe(ctx)
	fmt.Print(description)
	return err
}

func (c *capiDemo) runWorkload(ctx context.Context) (err error) {
	if c.answer, err = c.cluster.Pool.RunWorkload(ctx, c.cluster.Kubeconfig); err == nil {
		c.mark("the workload answered from both nodes")
	}
	return err
}

func (c *capiDemo) delete(ctx context.Context) error {
	if err := c.cluster.Delete(ctx); err != nil {
		return err
	}
	if err := c.cluster.Pool.WaitClean(ctx); err != nil {
		return err
	}
	c.mark("hosts: Available, without Kubernetes or a container runtime")
	return nil
}
