package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/rigtest"
	"opdev.io/guestcluster/test/wear"
)

// finishResets ends when both hosts are Available. It repairs a quarantine that the plan calls for, and fails after any other.
func (s *soak) finishResets(ctx context.Context, plan wear.Lease) error {
	for i, host := range s.hosts {
		h, err := s.awaitReset(ctx, host, 0)
		if err != nil {
			return err
		}
		if action, message := wear.Quarantine(plan.Hosts[i]); action != "" {
			if !strings.Contains(rigtest.HostReady(h).Message, message) {
				return fmt.Errorf("after %s, %s; want a quarantine with %q", action, state(h), message)
			}
			progress.Printf("  %s: quarantined for %s, as it must be", host.Name(), action)
			s.result.calledFor++
			if h, err = s.repair(ctx, host, h, action); err != nil {
				return err
			}
		}
		if h.Status.Phase != v1alpha1.HostAvailable {
			s.result.quarantined++
			return errors.New(state(h))
		}
	}
	s.result.leases++
	return nil
}

// repair does what the owner does after a quarantine, and returns the Host after its next reset.
func (s *soak) repair(ctx context.Context, host *wear.Host, h v1alpha1.Host, action wear.Action) (v1alpha1.Host, error) {
	if err := host.Repair(ctx, action); err != nil {
		return h, err
	}
	if err := s.pool.RetryReset(ctx, h); err != nil {
		return h, err
	}
	return s.awaitReset(ctx, host, h.Generation)
}

// awaitReset returns a Host once it is Available or Quarantined, in a generation after the given one.
func (s *soak) awaitReset(ctx context.Context, host *wear.Host, after int64) (h v1alpha1.Host, err error) {
	machineID, err := host.Run(ctx, "cat /etc/machine-id")
	if err != nil {
		return h, err
	}
	err = rigtest.Wait(ctx, "the reset of "+host.Name(), 10*time.Minute, func(ctx context.Context) (bool, string, error) {
		all, err := s.pool.Hosts(ctx)
		i := slices.IndexFunc(all, func(h v1alpha1.Host) bool { return h.Spec.MachineID == strings.TrimSpace(machineID) })
		if i < 0 {
			return false, "it has no Host", err
		}
		h = all[i]
		current := h.Generation > after && rigtest.HostReady(h).ObservedGeneration == h.Generation
		ended := h.Status.Phase == v1alpha1.HostAvailable || h.Status.Phase == v1alpha1.HostQuarantined
		return current && ended, state(h), nil
	})
	return h, err
}

func state(h v1alpha1.Host) string {
	return fmt.Sprintf("%s is %s: %s", h.Name, h.Status.Phase, rigtest.HostReady(h).Message)
}
