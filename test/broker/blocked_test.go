package broker_test

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	clocktesting "k8s.io/utils/clock/testing"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

const (
	podQuota  = "pods is forbidden: exceeded quota: none, requested: pods=1"
	podPolicy = "failed to create task run pod: ValidatingAdmissionPolicy 'no-pods' denied request"
)

func patchConditions(t testing.TB, resource schema.GroupVersionResource, namespace, name, conditions, more string) {
	t.Helper()
	patch := fmt.Appendf(nil, `{"status": {"conditions": [%s]%s}}`, conditions, more)
	if _, err := shared.Dynamic.Resource(resource).Namespace(namespace).Patch(t.Context(), name, types.MergePatchType, patch, metav1.PatchOptions{}, "status"); err != nil {
		t.Fatal(err)
	}
}

// setTask gives a run the task boot, as handlePodCreationError leaves it
// (tektoncd/pipeline, pkg/reconciler/taskrun/taskrun.go).
func setTask(t testing.TB, namespace, run, status, reason, message string) {
	t.Helper()
	tekton := pipelinev1.SchemeGroupVersion
	applyManifests(t, fmt.Sprintf("apiVersion: tekton.dev/v1\nkind: TaskRun\nmetadata: {name: %s, namespace: %s}\nspec: {taskRef: {name: boot}}", run, namespace))
	patchConditions(t, tekton.WithResource("taskruns"), namespace, run,
		fmt.Sprintf(`{"type": "Succeeded", "status": %q, "reason": %q, "message": %q}`, status, reason, message), `, "podName": ""`)
	patchConditions(t, tekton.WithResource("pipelineruns"), namespace, run,
		fmt.Sprintf(`{"type": "Succeeded", "status": %q}`, status),
		fmt.Sprintf(`, "childReferences": [{"kind": "TaskRun", "name": %q, "pipelineTaskName": "boot"}]`, run))
}

func TestBlockedTaskAndVM(t *testing.T) {
	t.Parallel()
	w := runningCRC(t, always(broker.Act{Hang: true}))
	w.pool(crcPool(0))
	w.lease(job, nil)
	i := w.instanceCondition("pool-0", v1alpha1.ConditionReady, v1alpha1.ReasonRunRunning)
	setTask(t, w.namespace, i.Status.Run.Name, "Unknown", "ExceededResourceQuota", podQuota)
	w.blockedBy(v1alpha1.ReasonRunBlocked, "task boot", podQuota)

	setTask(t, w.namespace, i.Status.Run.Name, "Unknown", "Running", "")
	applyManifests(t, fmt.Sprintf(`
apiVersion: kubevirt.io/v1
kind: VirtualMachine
metadata: {name: %s, namespace: %s}
spec: {runStrategy: Halted, template: {spec: {domain: {devices: {}}}}}`, i.DerivedName(), w.namespace))
	patchConditions(t, broker.MachineGVR, w.namespace, i.DerivedName(), `{"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": "untolerated taint"}`, "")
	w.wake(i.Name)
	w.blockedBy(v1alpha1.ReasonRunBlocked, "VirtualMachine", "untolerated taint")

	w.remove(broker.MachineGVR, i.DerivedName())
	w.poolCondition(v1alpha1.ConditionReady, v1alpha1.ReasonPoolReady)
	w.reason(job, v1alpha1.ReasonWaitingForCapacity)
}

func TestBlockedBundleRunRecovers(t *testing.T) {
	t.Parallel()
	w := newBundleWorld(t, func(attempt string) prepareAct {
		if attempt == "0" {
			return prepareAct{Wait: make(chan struct{})}
		}
		return prepareAct{}
	})
	clock := clocktesting.NewFakeClock(time.Now())
	w.clock = clock
	w.start(nil)
	run := w.create(nil).RunName(0)
	broker.Await(t, w.bundles, w.name, func(b *v1alpha1.CRCBundle, _ bool) string {
		return unlessContains(b.ReadyMessage(), run+" is running")
	})
	clock.SetTime(time.Now().Add(10 * time.Second))
	setTask(t, guestcluster.BundleNamespace, run, "Unknown", "ExceededResourceQuota", podQuota)
	w.phase(v1alpha1.BundlePreparing, v1alpha1.ReasonRunBlocked, podQuota)
	setTask(t, guestcluster.BundleNamespace, run, "False", "PodCreationFailed", podPolicy)
	w.phase(v1alpha1.BundlePreparing, v1alpha1.ReasonRunBlocked, podPolicy)
	clock.Step(3 * time.Minute)
	w.ready()
}

func TestBlockedHostPoolIsNotReady(t *testing.T) {
	t.Parallel()
	w := runningHosts(t, nil)
	w.inventory(hostA)
	w.free(hostA)
	w.hostPool(1, 2)
	w.poolCondition(v1alpha1.ConditionReady, v1alpha1.ReasonWaitingForHosts, "too few")
	w.list(hostA, hostB)
	w.poolCondition(v1alpha1.ConditionReady, v1alpha1.ReasonPoolReady)
}

// holdRun keeps the simulator from finishing the host run that start causes.
func (w *hostWorld) holdRun(verb string, start func()) (run *pipelinev1.PipelineRun, resume func()) {
	held, resumed := make(chan struct{}), make(chan struct{})
	resume = sync.OnceFunc(func() { close(resumed) })
	w.t.Cleanup(resume)
	go w.lab.Change(hostA, func(*broker.Machine) {
		close(held)
		<-resumed
	})
	<-held
	start()
	w.eventually("a run to "+verb, func(ctx context.Context) string {
		list, err := shared.Tekton.TektonV1().PipelineRuns(w.namespace).List(ctx, metav1.ListOptions{})
		w.must(err)
		for _, found := range list.Items {
			if strings.Contains(found.Name, verb) {
				run = &found
				return ""
			}
		}
		return "there is none"
	})
	return run, resume
}

func TestBlockedHostRunsRecover(t *testing.T) {
	t.Parallel()
	w, clock := newHostWorld(t, broker.NewLab(t), nil), clocktesting.NewFakeClock(time.Now())
	w.clock = clock
	w.start(nil)
	t.Cleanup(w.deleteAll)
	run, resume := w.holdRun("check", func() { w.request(hostA) })
	clock.SetTime(time.Now().Add(10 * time.Second))
	setTask(t, w.namespace, run.Name, "Unknown", "ExceededResourceQuota", podQuota)
	w.inventoryIs(v1alpha1.ReasonRunBlocked, podQuota)
	w.instanceCondition("pool-0", v1alpha1.ConditionReady, v1alpha1.ReasonWaitingForHosts, podQuota)
	w.poolCondition(v1alpha1.ConditionReady, v1alpha1.ReasonWaitingForHosts, podQuota)
	w.reason(job, v1alpha1.ReasonWaitingForHosts, podQuota)
	resume()
	w.bound(job)

	run, resume = w.holdRun("reset", func() { w.release(job) })
	setTask(t, w.namespace, run.Name, "False", "PodCreationFailed", podPolicy)
	w.hostIs(hostA, v1alpha1.HostResetting, v1alpha1.ReasonRunBlocked, podPolicy)
	w.poolCondition(v1alpha1.ConditionReady, v1alpha1.ReasonWaitingForHosts, podPolicy)
	clock.SetTime(time.Now().Add(time.Minute))
	broker.Gone[*pipelinev1.PipelineRun](t, shared.Tekton.TektonV1().PipelineRuns(w.namespace), run)
	resume()
	w.free(hostA)
}
