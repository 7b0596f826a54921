//go:build integration

package broker_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	clocktesting "k8s.io/utils/clock/testing"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// Without a kubelet, a deleted pod that has a node stays.
func TestPodThatCannotBeKilled(t *testing.T) {
	t.Parallel()
	w, clock := newPodWorld(t, nil), clocktesting.NewFakeClock(time.Now())
	w.clock = clock
	w.enable()
	w.start()
	t.Cleanup(w.giveBack)
	w.podPool(0, "labels: {team: a}")
	w.lease(job, nil)
	_, i := w.bound(job)
	ctx, pods, worker, id := t.Context(), w.server.Kube.CoreV1().Pods(w.namespace), w.nodes("0")[1], strings.Repeat("a", 64)
	w.succeeds(pods.Bind(ctx, &corev1.Binding{ObjectMeta: metav1.ObjectMeta{Name: worker.Name}, Target: corev1.ObjectReference{Name: "machine"}}, metav1.CreateOptions{}))
	w.report(worker, "phase: Running, "+strings.Replace(nodeState("running: {}"), "name: node", "name: node, containerID: 'containerd://"+id+"'", 1))
	thawers := func(ctx context.Context) []corev1.Pod {
		list, err := pods.List(ctx, metav1.ListOptions{LabelSelector: "!" + guestcluster.NodeLabel})
		w.succeeds(err)
		return list.Items
	}

	w.release(job)
	w.instanceCondition(i.Name, v1alpha1.ConditionDeleting, v1alpha1.ReasonDestroyWaiting, "Pod "+worker.Name)
	if early := thawers(ctx); len(early) > 0 {
		t.Errorf("pod %s exists during the grace period", early[0].Name)
	}
	clock.SetTime(time.Now().Add(21 * time.Second))
	w.instanceCondition(i.Name, v1alpha1.ConditionDeleting, v1alpha1.ReasonDestroyWaiting, worker.Name+" (still terminating on node machine: ")
	found := thawers(ctx)
	if len(found) != 1 {
		t.Fatalf("%d pods thaw the node", len(found))
	}
	thawer, c := found[0], found[0].Spec.Containers[0]
	got := fmt.Sprintln(thawer.Spec.NodeName, thawer.Spec.ServiceAccountName, thawer.Labels["team"], metav1.IsControlledBy(&thawer, &worker), c.Image, c.Command[len(c.Command)-1])
	if want := fmt.Sprintln("machine guestcluster-node a true example.org/node:v1", id); got != want {
		t.Errorf("got  %swant %s", got, want)
	}

	_, err := w.server.Kube.CoreV1().Events(w.namespace).Create(ctx, &corev1.Event{
		ObjectMeta: metav1.ObjectMeta{Name: "kill"}, InvolvedObject: corev1.ObjectReference{Kind: "Pod", Namespace: w.namespace, Name: worker.Name, UID: worker.UID},
		Type: corev1.EventTypeWarning, Reason: "FailedKillPod", Message: "error killing pod: context deadline exceeded",
	}, metav1.CreateOptions{})
	w.succeeds(err)
	w.instanceCondition(i.Name, v1alpha1.ConditionDeleting, v1alpha1.ReasonDestroyWaiting,
		worker.Name+" (cannot be killed on node machine: error killing pod: context deadline exceeded)")

	// The test is also the garbage collector.
	for _, name := range []string{thawer.Name, worker.Name} {
		w.succeeds(pods.Delete(ctx, name, *metav1.NewDeleteOptions(0)))
	}
	w.destroyed(i)
}
