package plan

import (
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	infrav1 "opdev.io/guestcluster/pkg/apis/infrastructure/v1alpha1"
)

// MachineRun is Run, but also retries after a failed download or connection:
// no pool replaces a failed machine, and the step never repeats its commands.
func MachineRun(f RunFacts, transient bool, now time.Time) RunPlan {
	if f.State == RunFailed && transient && f.Attempt+1 < maxAttempts && now.Sub(f.StartedAt) < f.Timeout {
		return RunPlan{Step: RunRetry, Reason: v1alpha1.ReasonPreparing,
			Message: fmt.Sprintf("PipelineRun %s failed: starting attempt %d of %d", f.Name, f.Attempt+2, maxAttempts)}
	}
	return Run(f, now)
}

// NodePollInterval is when a machine next lists the Nodes of its cluster, which are not
// watched. It grows after the bootstrap, because the Node may never register.
func NodePollInterval(m *infrav1.SSHMachine, now time.Time) time.Duration {
	var waited time.Duration
	if c := meta.FindStatusCondition(m.Status.Conditions, infrav1.ConditionBootstrapped); c != nil {
		waited = now.Sub(c.LastTransitionTime.Time)
	}
	return min(max(waited/10, 2*time.Second), 30*time.Second)
}
