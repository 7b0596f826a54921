// Package hostfit compares the facts of a host with what a role in a cluster
// needs. A fact that is missing never counts against a host. It does no I/O.
package hostfit

import (
	"fmt"
	"slices"
	"strings"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	infrav1 "opdev.io/guestcluster/pkg/apis/infrastructure/v1alpha1"
)

// What kubeadm's preflight checks NumCPU and Mem demand of a control plane.
const (
	controlPlaneCPUs      = 2
	controlPlaneMemoryMiB = 1700
)

// Needs is what one role needs from a host. The zero value fits every host.
type Needs struct {
	infrav1.HostRequirements
	Ranges Ranges
}

// Lacks returns a cause and its remedy for each need that a host does not meet.
func (n Needs) Lacks(info *v1alpha1.HostNodeInfo) (lacks []string) {
	if info == nil {
		return nil
	}
	if info.CPUs > 0 && info.CPUs < n.CPUs {
		lacks = append(lacks, fmt.Sprintf("it has %d of the %d CPUs that kubeadm requires: add CPUs, or add NumCPU to ignorePreflightErrors", info.CPUs, n.CPUs))
	}
	if info.MemoryMiB > 0 && info.MemoryMiB < n.MemoryMiB {
		lacks = append(lacks, fmt.Sprintf("it has %d of the %d MiB of memory that kubeadm requires: add memory, or add Mem to ignorePreflightErrors", info.MemoryMiB, n.MemoryMiB))
	}
	lacks = append(lacks, diskPressure(n.EvictionHard, info))
	if network := info.Network; network != nil {
		lacks = append(lacks, blocked(n.Ports, network), n.Ranges.conflict(network))
		if n.Resolver {
			lacks = append(lacks, n.Ranges.resolverProblem(network))
		}
	}
	return slices.DeleteFunc(lacks, func(lack string) bool { return lack == "" })
}

// RequireControlPlaneSize adds what kubeadm checks, given the ignorePreflightErrors and skipPhases of its configuration.
func (n *Needs) RequireControlPlaneSize(ignoredErrors, skippedPhases []string) {
	checks := func(name string) bool {
		return !slices.Contains(skippedPhases, "preflight") &&
			!slices.ContainsFunc(ignoredErrors, func(ignored string) bool {
				return strings.EqualFold(ignored, name) || strings.EqualFold(ignored, "all")
			})
	}
	if checks("NumCPU") {
		n.CPUs = controlPlaneCPUs
	}
	if checks("Mem") {
		n.MemoryMiB = controlPlaneMemoryMiB
	}
}
