package main

import (
	"context"

	"opdev.io/guestcluster/test/internal/hostha"
)

// hostHAStages has no spare, because its writer must run during provisioning.
func hostHAStages(d *demo) []stage {
	s := &hostha.Scenario{Rig: d.Rig, Log: d.mark}
	stages := []stage{{"boot five hosts and apply examples/host/ha-*.yaml", func(ctx context.Context) (err error) {
		if d.hosts, err = d.HAHostPool(poolNamespace, 70); err != nil {
			return err
		}
		s.Pool = d.hosts
		return d.hosts.Start(ctx)
	}}}
	for _, step := range hostha.Steps {
		stages = append(stages, stage{step.Name, func(ctx context.Context) error { return step.Run(s, ctx) }})
	}
	d.result = &s.Writes
	return stages
}
