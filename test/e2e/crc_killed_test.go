//go:build e2e

package e2e

import (
	"bufio"
	"context"
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// kill deletes the pod of a task: when it is seen first, or after a line of its
// log that begins with a text.
type kill struct{ task, after string }

// TestKilledPods deletes a pod of each task at once, so Tekton replaces it in the same run.
// TestHostRecovery has pods that are told to stop, which ends their run.
func TestKilledPods(t *testing.T) {
	ns := machineNamespace(t, "none: \"true\"")
	standalone(t, ns)
	killPods(t, ns, guestcluster.InstanceLabel+"=alone", 0, []kill{
		{"create-datavolume", ""}, {"boot-vm", "created VirtualMachine"},
		{"fix-up-guest", "swap the SSH keys: done"}, {"fix-up-guest", "replace the admin CA: done"},
		{"publish-kubeconfig", ""},
	})
	var i *v1alpha1.ClusterInstance
	waitFor(t, "a Ready instance", func(ctx context.Context) (bool, string) {
		var err error
		if i, err = rig.Guest.GuestclusterV1alpha1().ClusterInstances(ns).Get(ctx, "alone", metav1.GetOptions{}); err != nil {
			return false, err.Error()
		}
		if i.IsFailed() {
			t.Fatalf("it failed: %+v", i.Status.Failure)
		}
		return i.IsReady(), fmt.Sprintf("%+v", i.Status.Conditions)
	})
	if got := i.Status.Run.Attempt; got != 0 {
		t.Errorf("Ready after attempt %d, want 0", got)
	}
	remove(t, i)
	waitCRCDestroyed(t, v1alpha1.ObjectReference{Namespace: ns, Name: i.Name, UID: i.UID})
}

// killPods kills one pod after the other and waits until the last has a successor.
func killPods(t *testing.T, ns, selector string, grace int64, kills []kill) {
	t.Helper()
	dead := map[types.UID]bool{}
	for _, k := range kills {
		p := awaitPod(t, ns, selector, k.task, dead)
		if k.after != "" {
			awaitLine(t, p, k.after)
		}
		killPod(t, p, grace)
		dead[p.UID] = true
		awaitPod(t, ns, selector, k.task, dead)
	}
}

// killPod deletes a pod. With a grace period, it keeps the pod only until its TaskRun has ended,
// because a run that is replaced under the same name waits for the deletion of its pods.
func killPod(t *testing.T, p *corev1.Pod, grace int64) {
	t.Helper()
	if grace > 0 {
		defer holdPod(t, p)()
	}
	err := rig.Kube.CoreV1().Pods(p.Namespace).Delete(t.Context(), p.Name, metav1.DeleteOptions{
		GracePeriodSeconds: &grace, Preconditions: &metav1.Preconditions{UID: &p.UID}})
	if err != nil {
		t.Fatalf("kill pod %s: %v", p.Name, err)
	}
	if grace == 0 {
		return
	}
	name := metav1.GetControllerOf(p).Name
	waitFor(t, "the end of TaskRun "+name, func(ctx context.Context) (bool, string) {
		task, err := rig.Tekton.TektonV1().TaskRuns(p.Namespace).Get(ctx, name, metav1.GetOptions{})
		if err != nil {
			return false, err.Error()
		}
		return task.IsDone(), fmt.Sprint(task.Status.Conditions)
	})
}

// holdPod keeps a deleted pod readable. Tekton recreates a pod that is gone before it has seen the exit code.
func holdPod(t *testing.T, p *corev1.Pod) (release func()) {
	setFinalizers := func(list string) {
		patch := []byte(`{"metadata":{"finalizers":` + list + `}}`)
		if _, err := rig.Kube.CoreV1().Pods(p.Namespace).Patch(t.Context(), p.Name, types.MergePatchType, patch, metav1.PatchOptions{}); err != nil {
			t.Errorf("set the finalizers of pod %s: %v", p.Name, err)
		}
	}
	setFinalizers(`["example.com/hold"]`)
	return func() { setFinalizers("null") }
}

// awaitPod waits for a pod of the task that has neither ended nor was killed.
func awaitPod(t *testing.T, ns, selector, task string, dead map[types.UID]bool) *corev1.Pod {
	t.Helper()
	var found *corev1.Pod
	waitFor(t, "a pod of task "+task, func(ctx context.Context) (bool, string) {
		pods, err := rig.Kube.CoreV1().Pods(ns).List(ctx, metav1.ListOptions{LabelSelector: selector + ",tekton.dev/pipelineTask=" + task})
		if err != nil {
			return false, err.Error()
		}
		for _, p := range pods.Items {
			if ended := p.Status.Phase == corev1.PodSucceeded || p.Status.Phase == corev1.PodFailed; !ended && !dead[p.UID] && p.DeletionTimestamp == nil {
				found = &p
				return true, ""
			}
		}
		return false, fmt.Sprintf("%d pods, none of them to kill", len(pods.Items))
	})
	return found
}

// awaitLine follows the log of the pod's step until a line begins with text.
func awaitLine(t *testing.T, p *corev1.Pod, text string) {
	t.Helper()
	waitFor(t, fmt.Sprintf("line %q of pod %s", text, p.Name), func(ctx context.Context) (bool, string) {
		options := &corev1.PodLogOptions{Follow: true, Container: p.Spec.Containers[0].Name}
		stream, err := rig.Kube.CoreV1().Pods(p.Namespace).GetLogs(p.Name, options).Stream(ctx)
		if apierrors.IsNotFound(err) {
			t.Fatalf("pod %s is gone", p.Name)
		}
		if err != nil {
			return false, err.Error() // not started
		}
		defer stream.Close()
		lines := bufio.NewScanner(stream)
		for lines.Scan() {
			if strings.HasPrefix(lines.Text(), text) {
				return true, ""
			}
		}
		return false, "the log ended before"
	})
}
