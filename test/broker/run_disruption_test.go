package broker_test

import (
	"fmt"
	"testing"
	"time"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// disruption ends a run as Tekton does, and has the cause that the run's owner must then report.
type disruption struct {
	inflict func(heldRun)
	cause   string
}

// killStep ends a step with exit code 1, as for a kubectl that gets SIGTERM. Its pod is named after the run.
func (r heldRun) killStep() {
	r.setTask("False", "Failed", "StepFailed", `"step-install" exited with code 1`,
		fmt.Sprintf(`, "podName": %q, "steps": [{"name": "install", "terminated": {"exitCode": 1}}]`, r.Name))
}

func (r heldRun) podEvent(reason, message string) {
	r.applyManifest(fmt.Sprintf(`{apiVersion: v1, kind: Event, metadata: {name: %s, namespace: %s},
		involvedObject: {kind: Pod, name: %s}, reason: %s, message: %q}`, r.server.Name("e"), r.Namespace, r.Name, reason, message))
}

var disruptions = map[string]disruption{
	"unreachable webhook": {func(run heldRun) {
		run.setTask("False", "Failed", "PodCreationFailed", "failed to create task run pod: "+webhookDown+". Maybe invalid TaskSpec", noPod)
	}, `met an unreachable webhook: failed to create task run pod: ` + webhookDown},
	"webhook for exec": {func(run heldRun) {
		const step = `, "podName": "pod", "steps": [{"name": "boot", "terminated": {"exitCode": 13}}],
			"results": [{"name": "failure", "type": "string", "value": %q}]`
		run.setTask("False", "Failed", "StepFailed", `"step-boot" exited with code 13`, fmt.Sprintf(step, webhookDown))
	}, "met an unreachable webhook: " + webhookDown},
	"eviction": {func(run heldRun) {
		run.podEvent("Killing", "Stopping container step-install")
		run.killStep()
	}, "lost the pod of task boot (it was evicted or deleted)"},
	"preemption": {func(run heldRun) {
		run.podEvent("Preempted", "Preempted by pod 1 on node a")
		run.killStep()
	}, "Preempted by pod 1 on node a"},
	"node pressure": {func(run heldRun) {
		run.setTask("False", "Failed", "PodEvicted", "The node was low on resource: memory.", `, "podName": "pod"`)
	}, "evicted: The node was low on resource"},
}

// survives disrupts more runs than a job has attempts.
func (k runKind) survives(w *runWorld, d disruption) {
	reason := v1alpha1.ReasonRunBlocked
	if w.skipBackoff != nil {
		reason = v1alpha1.ReasonDeprovisionFailed
	}
	for left := 4; left > 0; left-- {
		run := w.next()
		w.hold.Store(left > 1)
		run.patch(fmt.Sprintf(`"finalizers": [%q]`, keepRun))
		d.inflict(run)
		w.reports(reason, d.cause)
		time.Sleep(5 * time.Second)
		if len(w.held) > 0 {
			w.t.Fatalf("%s was repeated without a backoff", run.Name)
		}
		time.Sleep(80 * time.Second)
		if k.repeats {
			run.replaced()
		} else {
			run.patch(`"finalizers": null`)
		}
	}
	w.skipBackoff = func() {} // it is over
	w.healthy()
}

func TestEveryRunOutlastsDisruptions(t *testing.T) {
	t.Parallel()
	for name, kind := range runKinds {
		for fault, d := range disruptions {
			runInMemory(t, name+"/"+fault, func(t *testing.T) {
				kind.meets(t, func(k runKind, w *runWorld) { k.survives(w, d) })
			})
		}
	}
}

func TestWhatStillCountsTowardTheBreaker(t *testing.T) {
	t.Parallel()
	ownLimit := func(run heldRun) { run.setTask("False", "Failed", "PodEvicted", overOwnLimit, `, "podName": "pod"`) }
	for name, row := range map[string]struct {
		inflict func(heldRun)
		// runs is the number of attempts, or the most that the backoff allows.
		runs   int
		reason v1alpha1.Reason
		cause  string
	}{
		"a webhook that stays down":   {disruptions["unreachable webhook"].inflict, 9, v1alpha1.ReasonProvisioningTimeout, webhookDown},
		"a pod over its own limit":    {ownLimit, 3, v1alpha1.ReasonRunLost, "exceeds the total limit"},
		"a failed pod that is pruned": {heldRun.killStep, 3, v1alpha1.ReasonRunFailed, "exited with code 1"},
		"a failed step": {func(run heldRun) {
			run.applyManifest(fmt.Sprintf("{apiVersion: v1, kind: Pod, metadata: {name: %s, namespace: %s}}", run.Name, run.Namespace))
			run.killStep()
		}, 1, v1alpha1.ReasonRunFailed, "exited with code 1"},
	} {
		runInMemory(t, name, func(t *testing.T) {
			kind := runKind{start: instanceRuns("pool-0", func(s *v1alpha1.ClusterPoolSpec) {
				one(s)
				s.Provisioning.Timeout = duration(10 * time.Minute)
			})}
			kind.meets(t, func(_ runKind, w *runWorld) {
				runs := 0
				for i := w.slot(0); !i.IsFailed(); i = w.slot(0) {
					if len(w.held) > 0 {
						row.inflict(w.next())
						runs++
					}
					time.Sleep(time.Second)
				}
				if runs > row.runs || runs < row.runs-row.runs/4 {
					t.Errorf("%d runs, want %d", runs, row.runs)
				}
				w.poolCondition(v1alpha1.ConditionProvisioningHealthy, v1alpha1.ReasonBreakerOpen, string(row.reason), row.cause)
			})
		})
	}
}
