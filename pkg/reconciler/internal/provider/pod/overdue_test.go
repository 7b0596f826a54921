package pod

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes/fake"
	clienttesting "k8s.io/client-go/testing"
	clocktesting "k8s.io/utils/clock/testing"

	"opdev.io/guestcluster/internal/base/podstate"
	"opdev.io/guestcluster/internal/host/podjob"
	"opdev.io/guestcluster/pkg/reconciler/internal/provider"
)

func TestAnAttemptNamesAnOldNodeThatCannotBeThawed(t *testing.T) {
	i, deadline := instance(), metav1.Now()
	job := podjob.New(&i.Spec.Template)
	job.Pods = i.NodePodNames()[:1]
	old := nodePod(i, job, 0)
	old.DeletionTimestamp, old.Spec.NodeName = &deadline, "machine"
	old.Status.ContainerStatuses = []corev1.ContainerStatus{{
		Name: podjob.Container, ContainerID: "cri-o://" + strings.Repeat("a", 64), State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{}},
	}}
	kube := fake.NewSimpleClientset(old)
	kube.PrependReactor("create", "pods", func(clienttesting.Action) (bool, runtime.Object, error) {
		return true, nil, apierrors.NewForbidden(corev1.Resource("pods"), "thaw", errors.New("exceeded quota"))
	})
	for late, want := range map[time.Duration]string{
		podstate.KillTime - time.Second: `-node-0, so that`,
		podstate.KillTime:               `-node-0 \(still terminating on node machine: .* delete its Node; no pod can thaw its cgroups: .*exceeded quota\), so that`,
	} {
		p := &Provider{Base: provider.Base{Kube: kube, Clock: clocktesting.NewFakePassiveClock(deadline.Add(late)), Wake: func(types.NamespacedName) {}}}
		p.Watches(t.Context())
		if got := fmt.Sprint(p.startNodes(t.Context(), i, job)); !regexp.MustCompile(want).MatchString(got) {
			t.Errorf("%s after the grace period: got %q, want %q", late, got, want)
		}
	}
}

func TestAThawingPodThatTheKubeletRejectsIsReplaced(t *testing.T) {
	i, deadline := instance(), metav1.Now()
	job := podjob.New(&i.Spec.Template)
	job.Pods = i.NodePodNames()[:1]
	old := nodePod(i, job, 0)
	old.UID, old.DeletionTimestamp, old.Spec.NodeName = "12345", &deadline, "machine"
	old.Status.ContainerStatuses = []corev1.ContainerStatus{{
		Name: podjob.Container, ContainerID: "cri-o://" + strings.Repeat("a", 64), State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{}},
	}}
	kube := fake.NewSimpleClientset(old)
	clock := clocktesting.NewFakePassiveClock(deadline.Add(podstate.KillTime))
	p := &Provider{Base: provider.Base{Kube: kube, Clock: clock}}
	pods := kube.CoreV1().Pods(i.Namespace)
	thawer := func() *corev1.Pod {
		p.rescue(t.Context(), i, old)
		pod, err := pods.Get(t.Context(), old.Name+"-thaw-12345", metav1.GetOptions{})
		if err != nil {
			t.Fatal(err)
		}
		return pod
	}
	rejected := thawer()
	rejected.CreationTimestamp.Time = clock.Now()
	rejected.Status = corev1.PodStatus{Phase: corev1.PodFailed, Reason: "Evicted", Message: "The node had condition: [DiskPressure]"}
	_, err := pods.Update(t.Context(), rejected, metav1.UpdateOptions{})
	for _, age := range []time.Duration{0, time.Second, time.Minute} {
		clock.SetTime(rejected.CreationTimestamp.Add(age))
		why := p.rescue(t.Context(), i, old)
		if err != nil || !strings.Contains(why, "DiskPressure") {
			t.Errorf("after %s: got %q and %v", age, why, err)
		}
	}
	if thawer().Status.Phase == corev1.PodFailed {
		t.Error("the rejected pod stays")
	}
}
