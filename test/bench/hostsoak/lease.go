package main

import (
	"context"
	_ "embed"
	"fmt"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/rigtest"
	"opdev.io/guestcluster/test/wear"
)

//go:embed workload.yaml
var workload string

// awaitNode ends when kube-proxy has its rules again, which takes the kubelet, containerd and the API server.
const awaitNode = `timeout 5m sh -c 'until iptables -t nat -S KUBE-SERVICES 2>/dev/null | grep -q KUBE-SVC; do sleep 1; done'`

func (s *soak) lease(ctx context.Context, number int, plan wear.Lease) error {
	progress.Printf("lease %d: workload %t, %s %v, %s %v", number, plan.Workload, s.hosts[0].Name(), plan.Hosts[0], s.hosts[1].Name(), plan.Hosts[1])
	var cluster *rigtest.HostCluster
	var times []string
	for _, stage := range []struct {
		name string
		run  func() error
	}{
		{"provision", func() (err error) { cluster, err = s.pool.Acquire(ctx, fmt.Sprint("soak-", number)); return err }},
		{"use", func() error { return s.use(ctx, cluster, plan) }},
		{"reset", func() error { return s.release(ctx, cluster.Lease, plan) }},
		{"inspect", func() error { return s.inspect(ctx) }},
	} {
		start := time.Now()
		if err := stage.run(); err != nil {
			return fmt.Errorf("%s: %w", stage.name, err)
		}
		times = append(times, fmt.Sprintf("%s %.0f s", stage.name, time.Since(start).Seconds()))
	}
	progress.Printf("lease %d: %s", number, strings.Join(times, ", "))
	return nil
}

func (s *soak) use(ctx context.Context, cluster *rigtest.HostCluster, plan wear.Lease) error {
	if plan.Workload {
		for _, command := range []string{"create --filename=-", "rollout status daemonset/writer --timeout=5m"} {
			if _, err := s.pool.Kubectl(ctx, cluster.Kubeconfig, workload, strings.Fields(command)...); err != nil {
				return err
			}
		}
	}
	for i, host := range s.hosts {
		for _, action := range plan.Hosts[i] {
			if err := host.Do(ctx, action); err != nil {
				return err
			}
		}
		if slices.Contains(plan.Hosts[i], wear.PowerCut) {
			if _, err := host.Run(ctx, awaitNode); err != nil {
				return fmt.Errorf("the node did not return after its power cut: %w", err)
			}
		}
	}
	return nil
}

// release waits for the resets, and counts quarantines and reboots.
func (s *soak) release(ctx context.Context, lease *v1alpha1.ClusterLease, plan wear.Lease) error {
	before, err := s.bootIDs(ctx)
	if err != nil {
		return err
	}
	if err := s.pool.Release(ctx, lease); err != nil {
		return err
	}
	if err := s.finishResets(ctx, plan); err != nil {
		return err
	}
	after, err := s.bootIDs(ctx)
	if err != nil {
		return err
	}
	for i, host := range s.hosts {
		if before[i] == after[i] {
			continue
		}
		s.result.reboots++
		if wear.MayReboot(plan.Hosts[i]) {
			progress.Printf("  %s: rebooted for its unknown chain", host.Name())
		} else {
			s.result.needlessReboots++
			progress.Printf("  %s: REBOOTED without an unknown chain", host.Name())
		}
	}
	return s.rig.Guest.GuestclusterV1alpha1().ClusterLeases(lease.Namespace).Delete(ctx, lease.Name, metav1.DeleteOptions{})
}

func (s *soak) bootIDs(ctx context.Context) (ids [2]string, err error) {
	for i, host := range s.hosts {
		if ids[i], err = host.BootID(ctx); err != nil {
			break
		}
	}
	return ids, err
}

func (s *soak) inspect(ctx context.Context) error {
	for _, host := range s.hosts {
		found, err := host.Inspector.Leftovers(ctx)
		if err != nil {
			return err
		}
		for _, leftover := range found {
			if line := host.Name() + ": LEFTOVER " + leftover; !s.result.leftovers[line] {
				s.result.leftovers[line] = true
				progress.Print("  ", line)
			}
		}
	}
	return nil
}
