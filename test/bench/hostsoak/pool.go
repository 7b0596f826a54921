package main

import (
	"context"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/rig/hosts"
	"opdev.io/guestcluster/test/rigtest"
	"opdev.io/guestcluster/test/wear"
)

// soak is a pool of one cluster. Its first host is the control plane.
type soak struct {
	rig    *rigtest.Rig
	pool   *rigtest.HostPool
	hosts  [2]*wear.Host
	result *result
}

func newSoak(r *result) (s *soak, err error) {
	s = &soak{result: r}
	if s.rig, err = rigtest.Connect(); err != nil {
		return nil, err
	}
	if s.pool, err = s.rig.HostPool("host-soak", 98, 99); err != nil {
		return nil, err
	}
	for i, variant := range wear.Variants {
		s.pool.Machines[i].Variant = variant
	}
	s.pool.Inventory.Spec.Reset = wear.Policy.DeepCopy()
	// A spare would claim the hosts again before their inspection.
	s.pool.Pool.Spec.MinSize = 0
	s.pool.Pool.Spec.Template.Host.PodCIDR = hosts.PodCIDR
	return s, nil
}

// start records the hosts' state before Guestcluster has seen them.
func (s *soak) start(ctx context.Context) (err error) {
	if err := s.pool.Stop(ctx); err != nil {
		return err
	}
	machines := s.pool.Machines
	if err := hosts.Each(ctx, machines, hosts.Host.Up); err != nil {
		return err
	}
	for i, machine := range machines {
		if s.hosts[i], err = wear.Prepare(ctx, machine, machines[1-i], hosts.PodCIDR); err != nil {
			return err
		}
	}
	if err := s.pool.CreateInventory(ctx); err != nil {
		return err
	}
	if _, err := s.pool.WaitHosts(ctx, v1alpha1.HostAvailable); err != nil {
		return err
	}
	return s.pool.CreatePool(ctx)
}
