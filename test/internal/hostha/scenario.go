// Package hostha runs the highly available pool of examples/host on test hosts,
// for the demo and for the end-to-end test.
package hostha

import (
	"context"
	"fmt"
	"slices"
	"time"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/rig/hosts"
	"opdev.io/guestcluster/test/rigtest"
)

const timeout = 5 * time.Minute

// Scenario needs a started Pool without spares.
type Scenario struct {
	Rig  *rigtest.Rig
	Pool *rigtest.HostPool
	Log  func(string)
	// Writes is the result of writing during the pivot.
	Writes Writes

	byRole  map[v1alpha1.HostRole][]node
	cluster *rigtest.HostCluster
	// bootstrapKubeconfig is the first admin.conf of the cluster.
	bootstrapKubeconfig []byte
}

// node is a test host with the name of its Host and Node.
type node struct {
	hosts.Host
	name string
}

// Step is one part of the scenario.
type Step struct {
	Name string
	Run  func(*Scenario, context.Context) error
}

// Steps run in order.
var Steps = []Step{
	{"pivot to three control planes under writes, and lease the cluster", (*Scenario).pivot},
	{"inspect the bootstrap host", (*Scenario).inspectBootstrapHost},
	{"cut the power of one control plane", (*Scenario).cutPower},
	{"run the workload", (*Scenario).runWorkload},
	{"restore the power, release the cluster and inspect the hosts", (*Scenario).release},
}

func (s *Scenario) logf(format string, args ...any) { s.Log(fmt.Sprintf(format, args...)) }

func (s *Scenario) awaitAllocation(ctx context.Context) error {
	all, err := s.Pool.WaitHosts(ctx, v1alpha1.HostInUse)
	if err != nil {
		return err
	}
	s.byRole = map[v1alpha1.HostRole][]node{}
	for _, h := range all {
		at := slices.IndexFunc(s.Pool.Machines, func(m hosts.Host) bool { return m.IPv4() == h.Status.NodeInfo.InternalIP })
		role := h.Spec.ConsumerRef.Role
		s.byRole[role] = append(s.byRole[role], node{s.Pool.Machines[at], h.Name})
		s.logf("host %s: %s", h.Name, role)
	}
	return nil
}

func (s *Scenario) release(ctx context.Context) error {
	if err := hosts.Each(ctx, s.Pool.Machines, hosts.Host.Up); err != nil {
		return err
	}
	if err := s.awaitUnready(ctx); err != nil {
		return err
	}
	s.Log("the endpoint leads to all three control planes again")
	if err := s.Pool.DeletePool(ctx); err != nil {
		return err
	}
	if err := s.Pool.WaitClean(ctx); err != nil {
		return err
	}
	s.Log("hosts: Available, without Kubernetes or a container runtime")
	return nil
}
