package broker_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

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
	if _, err := serverOf(t).Dynamic.Resource(resource).Namespace(namespace).Patch(t.Context(), name, types.MergePatchType, patch, metav1.PatchOptions{}, "status"); err != nil {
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
	inMemory(t, func(t *testing.T) {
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
	})
}

func TestBlockedBundleRunRecovers(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := newBundleWorld(t, func(attempt string) prepareAct {
			if attempt == "0" {
				return prepareAct{Wait: make(chan struct{})}
			}
			return prepareAct{}
		})
		w.start()
		run := w.create(nil).RunName(0)
		broker.Await(t, w.bundles, w.name, func(b *v1alpha1.CRCBundle, _ bool) string {
			return unlessContains(b.ReadyMessage(), run+" is running")
		})
		setTask(t, guestcluster.BundleNamespace, run, "Unknown", "ExceededResourceQuota", podQuota)
		w.phase(v1alpha1.BundlePreparing, v1alpha1.ReasonRunBlocked, podQuota)
		setTask(t, guestcluster.BundleNamespace, run, "False", "PodCreationFailed", podPolicy)
		w.phase(v1alpha1.BundlePreparing, v1alpha1.ReasonRunBlocked, podPolicy)
		w.ready()
	})
}

func TestBlockedHostPoolIsNotReady(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningHosts(t, nil)
		w.inventory(hostA)
		w.free(hostA)
		w.hostPool(1, 2)
		w.poolCondition(v1alpha1.ConditionReady, v1alpha1.ReasonWaitingForHosts, "too few")
		w.list(hostA, hostB)
		w.poolCondition(v1alpha1.ConditionReady, v1alpha1.ReasonPoolReady)
	})
}

// holdRun keeps the simulator from playing the host run that start causes.
func (w *hostWorld) holdRun(verb string, start func()) (_ *pipelinev1.PipelineRun, resume func()) {
	held := make(chan *pipelinev1.PipelineRun, 100)
	resumed, resume := gate(w.t)
	w.tekton.Intercept(func(started *pipelinev1.PipelineRun) bool {
		if strings.Contains(started.Name, verb) {
			held <- started
			<-resumed
		}
		return false
	})
	start()
	select {
	case first := <-held:
		return first, resume
	case <-time.After(broker.Patience):
		w.t.Fatalf("no run to %s was started", verb)
		return nil, nil
	}
}

func TestBlockedHostRunsRecover(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningHosts(t, nil)
		run, resume := w.holdRun("check", func() { w.request(hostA) })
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
		broker.Gone[*pipelinev1.PipelineRun](t, w.server.Tekton.TektonV1().PipelineRuns(w.namespace), run)
		resume()
		w.free(hostA)
	})
}

// blockedBy waits until instance, pool and lease all report a cause.
func (w *world) blockedBy(reason v1alpha1.Reason, texts ...string) *v1alpha1.ClusterInstance {
	w.t.Helper()
	i := w.instanceCondition("pool-0", v1alpha1.ConditionReady, reason, texts...)
	w.poolCondition(v1alpha1.ConditionReady, v1alpha1.ReasonInstanceBlocked, texts...)
	w.reason(job, v1alpha1.ReasonInstanceBlocked, texts...)
	return i
}
