package broker_test

import (
	"fmt"
	"testing"
	"time"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	infrav1 "opdev.io/guestcluster/pkg/apis/infrastructure/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

// These follow tektoncd/pipeline, pkg/reconciler/taskrun/taskrun.go: handlePodCreationError, checkPodFailed and terminateStepsInPod.
const (
	pullError        = `the step "boot" in TaskRun "run" failed to pull the image "example.org/boot". The pod errored with the message: "no such host."`
	waitingStepEnded = `, "podName": "pod", "steps": [{"name": "boot", "terminationReason": "TaskRunImagePullFailed",
		"terminated": {"exitCode": 1, "reason": "TaskRunImagePullFailed", "startedAt": "CREATED", "finishedAt": "CREATED"}}]`
	// Since Tekton 1.20, a step that never ran has the TaskRun's completion as its start.
	containerNotCreated = `, "podName": "pod", "completionTime": "2100-01-01T00:00:00Z", "steps": [{"name": "boot",
		"terminationReason": "PodCreationFailed", "terminated": {"exitCode": 1, "reason": "PodCreationFailed",
		"startedAt": "2100-01-01T00:00:00Z", "finishedAt": "2100-01-01T00:00:00Z"}}]`
	containerError = `the step "boot" in TaskRun "run" failed to start. The pod errored with the message: "no space left."`
	noPod          = `, "podName": ""`
	overOwnLimit   = "Pod ephemeral local storage usage exceeds the total limit of containers 1Gi."
)

// registryLogin is the pull secret that the controllers name in every run.
const registryLogin = "registry-login"

// runKind is a row of TestEveryRunMeetsEveryFault.
type runKind struct {
	start func(*testing.T, *runWorld)
	// repeats is set if a run that starts no step is replaced, and counts as no attempt.
	repeats bool
	// The reasons while the run waits for a quota, for Tekton's controller and for Tekton's API.
	blocked, queued, missing v1alpha1.Reason
	// The reasons after a pod could not start, and after the timeout.
	refused, timedOut v1alpha1.Reason
}

func instanceRuns(verb string, change func(*v1alpha1.ClusterPoolSpec)) func(*testing.T, *runWorld) {
	return func(t *testing.T, w *runWorld) {
		w.run(newWorld(t, nil), verb)
		w.applyManifest(broker.HookPipeline(w.namespace, "install"))
		w.pool(change)
		w.watch(v1alpha1.SchemeGroupVersion.WithResource("clusterinstances"), w.namespace, "pool-0")
		w.healthy = func() { w.available(1) }
	}
}

var runKinds = map[string]runKind{
	"provision": {
		start:   instanceRuns("pool-0", one),
		blocked: v1alpha1.ReasonRunBlocked, queued: v1alpha1.ReasonRunQueued, missing: v1alpha1.ReasonTektonMissing,
		refused: v1alpha1.ReasonRunFailed, timedOut: v1alpha1.ReasonProvisioningTimeout,
	},
	"setup": {
		start:   instanceRuns("-setup-", withSetup),
		blocked: v1alpha1.ReasonRunBlocked, queued: v1alpha1.ReasonSetupRunning, missing: v1alpha1.ReasonTektonMissing,
		refused: v1alpha1.ReasonSetupFailed, timedOut: v1alpha1.ReasonSetupTimeout,
	},
	"deprovision": {
		start: func(t *testing.T, w *runWorld) {
			instanceRuns("-deprovision-", withDeprovision)(t, w)
			w.lease(job, nil)
			_, i := w.bound(job)
			w.release(job)
			w.skipBackoff = func() {
				broker.Await(t, w.instances, i.Name, func(i *v1alpha1.ClusterInstance, _ bool) string {
					if i.Status.Deprovision.NextAttemptTime == nil {
						return "no attempt is scheduled"
					}
					return ""
				})
				w.clock.jump(time.Minute)
				w.wake(i.Name)
			}
			w.healthy = func() {
				w.skipBackoff()
				w.destroyed(i)
			}
		},
		blocked: v1alpha1.ReasonDeprovisionBlocked, queued: v1alpha1.ReasonDeprovisioning, missing: v1alpha1.ReasonDeprovisionBlocked,
		refused: v1alpha1.ReasonDeprovisionFailed, timedOut: v1alpha1.ReasonDeprovisionFailed,
	},
	"bundle": {
		start: func(t *testing.T, w *runWorld) {
			b := newBundleWorld(t, func(string) prepareAct { return prepareAct{Intercept: w.intercept("")} })
			w.world, b.clock, b.pullSecrets = b.world, w.clock, []string{registryLogin}
			b.start(w.hideTekton)
			b.create(nil)
			w.watch(v1alpha1.SchemeGroupVersion.WithResource("crcbundles"), "", b.name)
			w.healthy = func() { b.ready() }
			t.Cleanup(func() { w.away.Store(false) })
		},
		blocked: v1alpha1.ReasonRunBlocked, queued: v1alpha1.ReasonRunQueued, missing: v1alpha1.ReasonTektonMissing,
		refused: v1alpha1.ReasonRunBlocked, timedOut: v1alpha1.ReasonProvisioningTimeout,
	},
	"check": {
		start: func(t *testing.T, w *runWorld) {
			h := newHostWorld(t, broker.NewLab(t), nil)
			w.run(h.world, "-check-")
			h.inventory(hostA)
			w.watch(v1alpha1.SchemeGroupVersion.WithResource("hostinventories"), w.namespace, broker.InventoryName)
			w.healthy = func() { h.free(hostA) }
			w.counted = func() {
				h.hostIs(hostA, v1alpha1.HostUnavailable, v1alpha1.ReasonCheckFailed, "exceeds the total limit")
				w.clock.jump(time.Minute) // the backoff
				h.list(hostA, hostB)
			}
		},
		repeats: true, blocked: v1alpha1.ReasonRunBlocked, queued: v1alpha1.ReasonRunBlocked, missing: v1alpha1.ReasonTektonMissing, refused: v1alpha1.ReasonRunBlocked,
	},
	"reset": {
		start: func(t *testing.T, w *runWorld) {
			h := newHostWorld(t, broker.NewLab(t), nil)
			h.audit()
			w.run(h.world, "-reset-")
			h.leased(hostA)
			w.watch(v1alpha1.SchemeGroupVersion.WithResource("hosts"), w.namespace, h.inUse(hostA).Name)
			w.release(job)
			w.healthy = func() { h.free(hostA) }
		},
		repeats: true, blocked: v1alpha1.ReasonRunBlocked, queued: v1alpha1.ReasonRunBlocked, missing: v1alpha1.ReasonTektonMissing, refused: v1alpha1.ReasonRunBlocked,
	},
	"machine": {
		start: func(t *testing.T, w *runWorld) {
			c := newCAPIWorld(t, nil)
			w.run(c.world, "-bootstrap-")
			c.inventory(hostA)
			c.sshCluster()
			c.cluster()
			c.connect()
			c.register(hostA, "")
			c.machine("worker", cloudConfig)
			w.watch(infrav1.SchemeGroupVersion.WithResource("sshmachines"), w.namespace, "worker")
			w.healthy = func() { c.machineIs("worker", v1alpha1.ReasonProvisioned) }
		},
		repeats: true, blocked: v1alpha1.ReasonRunBlocked, queued: v1alpha1.ReasonRunBlocked, missing: v1alpha1.ReasonTektonMissing, refused: v1alpha1.ReasonRunBlocked,
	},
}

// pastAnyTimeout exceeds the timeout of a bundle, which is the longest.
const pastAnyTimeout = 5 * time.Hour

// unstarted applies a fault that keeps the first step from starting. A kind that repeats
// meets it as often as would use up its attempts, and then succeeds.
func (k runKind) unstarted(w *runWorld, fault func(heldRun), then func(heldRun)) {
	first := w.next()
	if !k.repeats {
		fault(first)
		then(first)
		return
	}
	for run, left := first, 3; left > 0; left-- {
		if run.Name != first.Name {
			w.t.Fatalf("%s counted as an attempt: the next run is %s", first.Name, run.Name)
		}
		run.patch(fmt.Sprintf(`"finalizers": [%q]`, keepRun))
		fault(run)
		w.hold.Store(left > 1)
		run.after(pastAnyTimeout)
		if run.replaced(); left > 1 {
			run = w.next()
		}
	}
	w.healthy()
}

// podNeverStarts is for a TaskRun that Tekton fails at once.
func (k runKind) podNeverStarts(w *runWorld, reason, message, more, cause string) {
	k.unstarted(w, func(run heldRun) {
		run.setTask("False", "Failed", reason, message, more)
		w.reports(k.refused, cause)
		if reason != "TaskRunImagePullFailed" {
			return
		}
		w.reports(k.refused, "#use-a-registry-that-needs-a-login")
		if got := run.Spec.TaskRunTemplate.PodTemplate.ImagePullSecrets; len(got) != 1 || got[0].Name != registryLogin {
			w.t.Errorf("%s has the pull secrets %v", run.Name, got)
		}
	}, func(run heldRun) {
		w.hold.Store(false)
		if k.refused == v1alpha1.ReasonRunBlocked {
			run.after(2 * time.Minute)
		} else if w.skipBackoff == nil {
			return // the instance has failed, and its pool replaces it
		}
		w.healthy()
	})
}

var runFaults = map[string]func(runKind, *runWorld){
	"lost pod": func(k runKind, w *runWorld) {
		evict := func(run heldRun) {
			run.setTask("False", "Failed", "PodEvicted", overOwnLimit, `, "podName": "pod"`)
		}
		run := w.next()
		if w.counted == nil {
			first := run
			if evict(first); w.skipBackoff != nil {
				w.skipBackoff()
			}
			if run = w.next(); run.Name == first.Name {
				w.t.Fatalf("%s was repeated, although its step may have started", first.Name)
			}
		}
		w.hold.Store(false)
		if evict(run); w.counted != nil {
			w.counted()
		}
		w.healthy()
	},
	"held by a queue": func(k runKind, w *runWorld) {
		run := w.next()
		run.patch(`"labels": {"kueue.x-k8s.io/queue-name": "shared"}`)
		run.setSpecStatus(`"PipelineRunPending"`)
		run.after(2 * time.Minute)
		w.reports(k.queued, "is pending in Kueue's queue shared")
		if !k.repeats {
			return
		}
		// The run keeps its place, and has its whole time once it is admitted. Only a reset has a limit, of two hours.
		run.after(100 * time.Minute)
		w.rest(time.Minute)
		patchConditions(w.t, pipelinev1.SchemeGroupVersion.WithResource("pipelineruns"), run.Namespace, run.Name,
			`{"type": "Succeeded", "status": "Unknown", "reason": "Running"}`,
			fmt.Sprintf(`, "startTime": %q`, w.clock.Now().Format(time.RFC3339)))
		run.setSpecStatus("null")
		w.rest(time.Minute)
		if len(w.held) > 0 {
			w.t.Errorf("%s was replaced", run.Name)
		}
	},
	"refused pod": func(k runKind, w *runWorld) { k.podNeverStarts(w, "PodCreationFailed", podPolicy, noPod, "no-pods") },
	"failed pull": func(k runKind, w *runWorld) {
		k.podNeverStarts(w, "TaskRunImagePullFailed", pullError, waitingStepEnded, "no such host")
	},
	"full quota past the timeout": func(k runKind, w *runWorld) {
		k.unstarted(w, func(run heldRun) {
			run.setTask("Unknown", "Running", "ExceededResourceQuota", podQuota, noPod)
			run.after(20 * time.Second)
			w.reports(k.blocked, podQuota)
			// Tekton ends the TaskRun first.
			patchConditions(w.t, pipelinev1.SchemeGroupVersion.WithResource("taskruns"), run.Namespace, run.Name,
				`{"type": "Succeeded", "status": "False", "reason": "TaskRunTimeout", "message": "failed to finish in time"}`, noPod)
			run.after(time.Second)
			run.setTask("False", "PipelineRunTimeout", "TaskRunTimeout", "failed to finish in time", noPod)
		}, func(heldRun) { w.reports(k.timedOut, podQuota) })
	},
	"Tekton stopped": func(k runKind, w *runWorld) {
		k.unstarted(w, func(run heldRun) {
			run.after(2 * time.Minute)
			w.reports(k.queued, run.Name)
		}, func(run heldRun) {
			run.after(pastAnyTimeout)
			w.reports(k.timedOut, "check that Tekton is running")
		})
	},
	"Tekton removed": func(k runKind, w *runWorld) {
		run := w.next()
		w.hold.Store(false)
		w.away.Store(true)
		w.succeeds(w.server.Tekton.TektonV1().PipelineRuns(run.Namespace).Delete(w.t.Context(), run.Name, metav1.DeleteOptions{}))
		w.reports(k.missing, "tekton.dev")
		if !k.repeats && w.skipBackoff == nil {
			w.clock.jump(pastAnyTimeout)
			w.reports(k.timedOut, "tekton.dev")
			return
		}
		w.away.Store(false)
		w.healthy()
	},
}

// An attempt in which no step started names its cause, and neither quarantines a host nor fails a Machine.
func TestEveryRunMeetsEveryFault(t *testing.T) {
	t.Parallel()
	for name, kind := range runKinds {
		for fault, inject := range runFaults {
			runInMemory(t, name+"/"+fault, func(t *testing.T) {
				kind.meets(t, inject)
			})
		}
	}
}

// Unlike a denied pod or a failed pull, this failure has no reason by which the controller could recognize it.
func TestARunWhoseContainerWasNotCreatedIsReplaced(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"check", "reset", "machine"} {
		runInMemory(t, name, func(t *testing.T) {
			runKinds[name].meets(t, func(k runKind, w *runWorld) {
				k.podNeverStarts(w, "PodCreationFailed", containerError, containerNotCreated, "no space left")
			})
		})
	}
}

func (k runKind) meets(t *testing.T, fault func(runKind, *runWorld)) {
	w := &runWorld{clock: &skewed{}, held: make(chan *pipelinev1.PipelineRun, 100)}
	w.hold.Store(true)
	k.start(t, w)
	fault(k, w)
}
