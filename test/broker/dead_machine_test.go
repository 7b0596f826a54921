package broker_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/tektoncd/pipeline/pkg/apis/pipeline"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

const adviceForDeadMachine = "still terminating on node dead: if that machine is down, " +
	"start it, or make sure that it is off and only then delete its Node"

// strandPod creates a pod that stays Running after its deletion, as it does without a kubelet.
// The API in memory has no grace period, so a finalizer keeps the pod until the test calls collect.
func (w *world) strandPod(namespace string, pod *corev1.Pod) (collect func()) {
	w.t.Helper()
	ctx, pods := w.t.Context(), w.server.Kube.CoreV1().Pods(namespace)
	pod.Finalizers, pod.Spec.NodeName = []string{"example.com/kubelet"}, "dead"
	pod, err := pods.Create(ctx, pod, metav1.CreateOptions{})
	w.succeeds(err)
	pod.Status.Phase = corev1.PodRunning
	_, err = pods.UpdateStatus(ctx, pod, metav1.UpdateOptions{})
	w.succeeds(err)
	w.succeeds(pods.Delete(ctx, pod.Name, metav1.DeleteOptions{}))
	return func() {
		patch := []byte(`{"metadata": {"finalizers": null}}`)
		_, err := pods.Patch(ctx, pod.Name, types.MergePatchType, patch, metav1.PatchOptions{})
		w.succeeds(err)
	}
}

// podOfRun has the labels of its run, which Tekton copies.
func podOfRun(run string, runLabels map[string]string) *corev1.Pod {
	all := labels.Merge(runLabels, labels.Set{pipeline.PipelineRunLabelKey: run})
	return &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Name: "step", Labels: all}}
}

func (k runKind) losesItsMachine(w *runWorld) {
	const started = `, "podName": "step", "steps": [{"name": "boot", "imageID": "boot"}]`
	run := w.next()
	run.setTask("Unknown", "Running", "Running", "Not all Steps in the Task have finished executing", started)
	defer w.strandPod(run.Namespace, podOfRun(run.Name, run.Labels))()
	time.Sleep(time.Minute)
	w.reports(k.blocked, "pod step is "+adviceForDeadMachine)

	run.setTask("False", "PipelineRunTimeout", "TaskRunTimeout", "failed to finish in time", started)
	time.Sleep(time.Second)
	if w.counted != nil {
		return // A Host reports the failure of a check, and not the inventory that owns the run.
	}
	got := fmt.Sprint(w.conditions(w.t.Context()))
	if !strings.Contains(got, adviceForDeadMachine) {
		w.t.Errorf("after the timeout, the owner reports %s", got)
	}
}

// cannotBeReplaced uses a finalizer in place of the foreground deletion that waits for the pod.
func (k runKind) cannotBeReplaced(w *runWorld) {
	run := w.next()
	w.hold.Store(false)
	run.patch(fmt.Sprintf(`"finalizers": [%q]`, keepRun))
	run.setTask("Unknown", "Running", "Pending", "Pending", `, "podName": "step"`)
	time.Sleep(4 * time.Minute)
	collect := w.strandPod(run.Namespace, podOfRun(run.Name, run.Labels))
	time.Sleep(time.Minute)
	w.reports(k.blocked, "waiting for the deletion of PipelineRun "+run.Name+": pod step is "+adviceForDeadMachine)
	collect()
	run.replaced()
	w.healthy()
}

func TestEveryRunNamesADeadMachine(t *testing.T) {
	t.Parallel()
	for name, kind := range runKinds {
		runInMemory(t, name+"/running", func(t *testing.T) { kind.meets(t, runKind.losesItsMachine) })
		if kind.repeats {
			runInMemory(t, name+"/replaced", func(t *testing.T) { kind.meets(t, runKind.cannotBeReplaced) })
		}
	}
}

func TestResetWaitsForADeadMachine(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningHosts(t, nil)
		i := w.leased(hostA)
		collect := w.strandPod(w.namespace, podOfRun(i.RunName(0), i.ChildMeta("").Labels))
		w.release(job)
		time.Sleep(10 * time.Minute)
		w.hostIs(hostA, v1alpha1.HostResetting, v1alpha1.ReasonRunBlocked, adviceForDeadMachine)
		w.counted(hostA, 1, 0)
		collect()
		w.free(hostA)
	})
}

func TestDeprovisioningWaitsForADeadMachine(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := running(t, byAttempt(map[string]broker.Act{"0": {Hang: true}}))
		w.pool(withDeprovision)
		i := w.instanceCondition("pool-0", v1alpha1.ConditionReady, v1alpha1.ReasonRunRunning)
		collect := w.strandPod(w.namespace, podOfRun(i.RunName(0), i.ChildMeta("").Labels))
		w.endHolder(i.RunName(0), corev1.ConditionFalse, "Failed")
		w.deprovisioning(v1alpha1.ReasonDeprovisionBlocked, adviceForDeadMachine)
		collect()
		w.destroyed(i)
	})
}

func TestBundleWaitsForADeadMachine(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		b := newBundleWorld(t, nil)
		collect := b.strandPod(guestcluster.BundleNamespace, podThatMounts("step", b.name))
		b.start()
		b.create(nil)
		b.phase(v1alpha1.BundlePreparing, v1alpha1.ReasonBundleInUse, adviceForDeadMachine)

		volumes := corev1.SchemeGroupVersion.WithResource("persistentvolumeclaims")
		unprotect := b.keepForPod(volumes, guestcluster.BundleNamespace, b.name)
		b.delete()
		b.phase(v1alpha1.BundlePreparing, v1alpha1.ReasonBundleDeleting, adviceForDeadMachine)
		collect()
		unprotect()
		b.eventually("the deletion of the bundle", b.gone)
	})
}

func TestDeletedVMWaitsForADeadMachine(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningCRC(t, nil)
		i := w.ready(w.instance(byHand()).Name)
		launcher := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Name: "launcher", Labels: i.ChildMeta("").Labels}}
		launcher.Labels[guestcluster.EndpointLabel] = string(i.UID)
		collect := w.strandPod(w.namespace, launcher)
		finalize := w.keepForPod(broker.RunningGVR, w.namespace, i.DerivedName())
		w.succeeds(w.instances.Delete(t.Context(), i.Name, metav1.DeleteOptions{}))
		w.instanceCondition(i.Name, v1alpha1.ConditionDeleting, v1alpha1.ReasonDestroyWaiting, adviceForDeadMachine)
		collect()
		finalize()
		w.destroyed(i)
	})
}

// keepForPod sets a finalizer, as Kubernetes does on a PVC and KubeVirt on a VirtualMachineInstance.
func (w *world) keepForPod(resource schema.GroupVersionResource, namespace, name string) (remove func()) {
	client := w.server.Dynamic.Resource(resource).Namespace(namespace)
	set := func(finalizers string) {
		patch := []byte(`{"metadata": {"finalizers": ` + finalizers + `}}`)
		_, err := client.Patch(w.t.Context(), name, types.MergePatchType, patch, metav1.PatchOptions{})
		w.succeeds(err)
	}
	set(`["example.com/pod"]`)
	return func() { set("null") }
}
