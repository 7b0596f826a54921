package formcluster

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/internal/bootstrap"
	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
	"opdev.io/guestcluster/pkg/steps/step"
)

const (
	podsPath = "/api/v1/pods"
	// podInterval is the time between two looks at the pods that a wait depends on.
	podInterval = time.Second
	// maxQuote leaves room for the rest of the message in the result failure.
	maxQuote = 300
	// servicesUnread is in the message with which a kubelet refuses a container before it has listed the Services.
	servicesUnread = "services have not yet been read"
)

// podGroup selects pods of which at least one must work for a wait to end.
type podGroup struct{ labels, fields string }

var (
	dnsPods = podGroup{"k8s-app=kube-dns", "metadata.namespace=kube-system"}
	// networkPods are all that could install a pod network: no others start without one.
	networkPods = podGroup{"tier!=control-plane", "spec.hostNetwork=true"}
)

func proxyPod(node string) podGroup {
	return podGroup{"k8s-app=kube-proxy", "metadata.namespace=kube-system,spec.nodeName=" + node}
}

// pollForPods is poll, but ends once no pod of a needed group can start.
func (p *provisioner) pollForPods(ctx context.Context, needed []podGroup, try phase) error {
	watches, looked := make([]crashWatch, len(needed)), p.clock.Now()
	return p.withPodProblem(ctx, p.poll(ctx, func(ctx context.Context) error {
		err := try(ctx)
		if err == nil || step.Final(err) || p.clock.Since(looked) < podInterval {
			return err
		}
		looked = p.clock.Now()
		for i, group := range needed {
			pods, _ := bootstrap.Read[corev1.PodList](ctx, p.api.get(podsPath).Param("labelSelector", group.labels).Param("fieldSelector", group.fields).Param("limit", "200"))
			if group == networkPods { // once kube-proxy runs, it changes nothing for the others
				pods.Items = slices.DeleteFunc(pods.Items, func(pod corev1.Pod) bool {
					return pod.Labels["k8s-app"] == "kube-proxy" && len(pod.Status.ContainerStatuses) > 0 && pod.Status.ContainerStatuses[0].Ready
				})
			}
			p.retryEarlyStarts(ctx, pods.Items)
			if pods.Continue == "" && watches[i].hopeless(pods.Items) {
				return step.InfraError("%w; %s", err, p.describe(ctx, &pods.Items[0]))
			}
		}
		return err
	}))
}

// retryEarlyStarts annotates each pod that reached a joining kubelet before the list of Services did. The kubelet
// would try that pod again after 10 to 15 seconds, but does so at once when the pod changes.
func (p *provisioner) retryEarlyStarts(ctx context.Context, pods []corev1.Pod) {
	ctx, cancel := context.WithTimeout(ctx, podInterval)
	defer cancel()
	for _, pod := range pods {
		c := stuckContainer(&pod)
		if c == nil || c.State.Waiting == nil || !strings.Contains(c.State.Waiting.Message, servicesUnread) {
			continue
		}
		// The resource version differs at each try. If the patch fails, the kubelet still tries by itself.
		patch := fmt.Appendf(nil, `{"metadata":{"annotations":{"guestcluster.opdev.io/retry":%q}}}`, pod.ResourceVersion)
		p.api.Patch(types.MergePatchType).AbsPath("/api/v1/namespaces", pod.Namespace, "pods", pod.Name).Body(patch).Do(ctx)
	}
}

// crashWatch holds each pod's restarts at the time from which all of its group were failing.
type crashWatch struct{ restarts map[string]int32 }

// hopeless reports whether no pod can start: each lacks its image, or has crashed twice
// more since the last pod that might have helped it was seen starting or running.
func (w *crashWatch) hopeless(pods []corev1.Pod) bool {
	if w.restarts == nil {
		w.restarts = map[string]int32{}
	}
	all := len(pods) > 0
	for _, pod := range pods {
		var restarts int32
		for _, c := range containers(&pod) {
			restarts += c.RestartCount
		}
		stuck, key := stuckContainer(&pod), pod.Namespace+"/"+pod.Name
		switch {
		case stuck != nil && lacksImage(stuck):
		case restarts == 0:
			clear(w.restarts)
			return false
		default:
			w.restarts[key] = cmp.Or(w.restarts[key], restarts)
			all = all && stuck != nil && crashed(stuck) && restarts >= w.restarts[key]+2
		}
	}
	return all
}

func containers(pod *corev1.Pod) []corev1.ContainerStatus {
	return slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses)
}

// stuckContainer returns the first container that has crashed or waits for a stated reason, or nil.
func stuckContainer(pod *corev1.Pod) *corev1.ContainerStatus {
	for _, c := range containers(pod) {
		if crashed(&c) || c.State.Waiting != nil && c.State.Waiting.Message != "" {
			return &c
		}
	}
	return nil
}

// crashed reports whether a container waits for another restart. The kubelet may show that as either state.
func crashed(c *corev1.ContainerStatus) bool {
	if w := c.State.Waiting; w != nil {
		return w.Reason == "CrashLoopBackOff" || w.Reason == "RunContainerError"
	}
	return c.RestartCount > 0 && c.State.Terminated != nil && c.State.Terminated.ExitCode != 0
}

func lacksImage(c *corev1.ContainerStatus) bool {
	w := c.State.Waiting
	return w != nil && (w.Reason == "InvalidImageName" || w.Reason == "ErrImageNeverPull" ||
		strings.Contains(w.Reason, "ImagePull") && strings.Contains(w.Message, "code = NotFound"))
}

// describe says why a pod with a stuck container does not run.
func (p *provisioner) describe(ctx context.Context, pod *corev1.Pod) string {
	c, name := stuckContainer(pod), "pod "+pod.Namespace+"/"+pod.Name
	last := cmp.Or(c.State.Terminated, c.LastTerminationState.Terminated)
	if !crashed(c) || last == nil {
		return fmt.Sprintf("%s: %s: %s", name, c.State.Waiting.Reason, quote(c.State.Waiting.Message))
	}
	output, err := p.api.get("/api/v1/namespaces/"+pod.Namespace+"/pods/"+pod.Name+"/log").
		Param("container", c.Name).Param("tailLines", "3").Param("limitBytes", strconv.Itoa(64<<10)).DoRaw(ctx)
	if err != nil {
		output = nil
	}
	return fmt.Sprintf("%s: container %s keeps exiting (%s, code %d): %s", name, c.Name, last.Reason, last.ExitCode,
		cmp.Or(quote(string(output)), quote(last.Message), "no output was found"))
}

func quote(output string) string { return sshconn.Tail(output, maxQuote) }

// withPodProblem adds the likely cause of a timeout: a pod that cannot start, preferably one of Kubernetes' own.
func (p *provisioner) withPodProblem(ctx context.Context, err error) error {
	if step.ExitCode(err) != step.ExitTimeout {
		return err
	}
	for _, fields := range []string{"metadata.namespace=" + metav1.NamespaceSystem, "metadata.namespace!=" + metav1.NamespaceSystem} {
		pods, _ := bootstrap.Read[corev1.PodList](ctx, p.api.get(podsPath).Param("fieldSelector", fields).Param("limit", "100")) // best effort
		for _, pod := range pods.Items {
			if stuckContainer(&pod) != nil {
				return fmt.Errorf("%w; %s", err, p.describe(ctx, &pod))
			}
		}
	}
	// A failure of the network plugin shows in no pod's status.
	events, _ := bootstrap.Read[corev1.EventList](ctx, p.api.get("/api/v1/events").Param("fieldSelector", "reason=FailedCreatePodSandBox").Param("limit", "1"))
	if len(events.Items) > 0 {
		e := events.Items[0]
		return fmt.Errorf("%w; pod %s/%s: %s", err, e.InvolvedObject.Namespace, e.InvolvedObject.Name, quote(e.Message))
	}
	return err
}
