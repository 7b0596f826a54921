package broker

import (
	"slices"

	"k8s.io/apimachinery/pkg/types"

	infrav1 "opdev.io/guestcluster/pkg/apis/infrastructure/v1alpha1"
)

// clusterAPISecret is the type of the Secrets in which Cluster API stores credentials.
const clusterAPISecret = "cluster.x-k8s.io/secret"

// seeMachine accepts an SSHMachine that disappears without a release, as in a move.
// A later reset of its host then breaks invariant 15. After a release, the finalizer must outlast the reset.
func (a *Audit) seeMachine(m *infrav1.SSHMachine, gone bool) {
	if gone {
		delete(a.machines, m.UID)
		delete(a.machines, m.ConsumerUID())
		for _, h := range a.hosts {
			if h.Spec.Claim != nil && h.Spec.Claim.ConsumerUID == m.ConsumerUID() && h.Spec.Reset != nil && !m.Spec.IgnoreResetError {
				a.breach("8: SSHMachine %s is gone before the reset of Host %s has ended", m.Name, h.Name)
			}
		}
		return
	}
	a.machines[m.UID], a.machines[m.ConsumerUID()] = m, m
}

// seeMachineRun checks invariants 8 and 17 on a bootstrap run that has not started.
func (a *Audit) seeMachineRun(run string, owner types.UID) {
	m := a.machines[owner]
	if m == nil || !slices.Contains(m.Finalizers, infrav1.MachineFinalizer) {
		a.breach("8: run %s starts without the finalizer of its SSHMachine", run)
	} else if _, claimed := a.hostsOf(m); claimed != 1 {
		a.breach("17: run %s starts with %d of 1 hosts claimed", run, claimed)
	}
}
