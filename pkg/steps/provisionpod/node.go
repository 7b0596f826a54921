package provisionpod

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/rest"

	"opdev.io/guestcluster/internal/base/printable"
	"opdev.io/guestcluster/internal/bootstrap"
	"opdev.io/guestcluster/internal/host/podjob"
	"opdev.io/guestcluster/internal/host/podnode"
	"opdev.io/guestcluster/pkg/steps/internal/formcluster"
	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
	"opdev.io/guestcluster/pkg/steps/kube"
	"opdev.io/guestcluster/pkg/steps/step"
)

const (
	bootTimeout = 3 * time.Minute
	maxConsole  = 400
	roleHint    = "the instance's Role must allow get on its node pods and their logs, and get and create on pods/exec"
)

var (
	// bootedLine is systemd's. With cgroup v2, an earlier exec would join the node's root cgroup, which then cannot enable controllers.
	bootedLine = regexp.MustCompile(`Reached target .*Multi-User System`)
)

// node is a node's pod.
type node struct {
	formcluster.Attempt
	client *rest.RESTClient
	job    *podjob.Job
	index  int
	pod    string

	// seen is the pod as it was when its container began to run.
	seen    corev1.Pod
	address netip.Addr
	facts   facts
}

func (n *node) request(subresource ...string) *rest.Request {
	return n.client.Get().AbsPath(append([]string{"/api/v1/namespaces", n.Namespace, "pods", n.pod}, subresource...)...)
}

// poll is quick at first, and slows down for an image that is being pulled.
func (n *node) poll(ctx context.Context, try func(context.Context) error) error {
	return step.Retry(ctx, wait.Backoff{Duration: 100 * time.Millisecond, Factor: 1.03, Steps: 100}, n.Progress, try)
}

// read returns the pod, or a final error if it is lost.
func (n *node) read(ctx context.Context) (corev1.Pod, error) {
	pod, err := bootstrap.Read[corev1.Pod](ctx, n.request())
	switch {
	case apierrors.IsNotFound(err), err == nil && n.seen.UID != "" && pod.UID != n.seen.UID:
		return pod, step.InfraError("the pod was deleted")
	case err != nil:
		return pod, kube.Classify("read the pod", err, roleHint)
	case !slices.ContainsFunc(pod.OwnerReferences, func(o metav1.OwnerReference) bool { return string(o.UID) == n.InstanceUID }):
		return pod, step.UserError("the pod belongs to another owner; delete it")
	}
	if reason, message := podnode.Lost(n.job, &pod); reason != "" {
		return pod, step.InfraError("the pod %s", message)
	}
	return pod, nil
}

// excerpt returns the end of a console's output as one line.
func excerpt(output string) string {
	return cmp.Or(sshconn.Tail(printable.Text(output), maxConsole), "no output")
}

// pending returns why a pod's container does not run yet, or nil.
func pending(pod *corev1.Pod) error {
	switch s := podnode.State(pod); {
	case s.Running != nil && pod.Status.PodIP != "":
		return nil
	case s.Waiting != nil && s.Waiting.Message != "":
		return fmt.Errorf("pod %s is waiting: %s: %s", pod.Name, s.Waiting.Reason, s.Waiting.Message)
	}
	for _, c := range pod.Status.Conditions {
		if c.Type == corev1.PodScheduled && c.Status == corev1.ConditionFalse {
			return fmt.Errorf("pod %s is not scheduled: %s", pod.Name, c.Message)
		}
	}
	for _, c := range pod.Status.InitContainerStatuses {
		if !c.Ready {
			return fmt.Errorf("pod %s waits for init container %s", pod.Name, c.Name)
		}
	}
	return fmt.Errorf("pod %s is starting", pod.Name)
}

func (n *node) waitForBoot(ctx context.Context) error {
	err := n.poll(ctx, func(ctx context.Context) error {
		pod, err := n.read(ctx)
		if err = cmp.Or(err, pending(&pod)); err == nil {
			n.seen = pod
		}
		return err
	})
	if err != nil {
		return err
	}
	for _, ip := range n.seen.Status.PodIPs {
		if address, _ := netip.ParseAddr(ip.IP); address.Is4() {
			n.address = address
		}
	}
	if !n.address.IsValid() {
		return step.UserError("the pod has no IPv4 address, which a node needs; use a management cluster with IPv4 or dual-stack pods")
	}
	return n.waitForSystemd(ctx)
}

func (n *node) waitForSystemd(ctx context.Context) error {
	limited, cancel := context.WithTimeout(ctx, bootTimeout)
	defer cancel()
	var console []byte
	err := n.poll(limited, func(ctx context.Context) error {
		text, err := n.request("log").Param("container", podjob.Container).Param("limitBytes", "262144").DoRaw(ctx)
		if err == nil {
			if console = text; bootedLine.Match(text) {
				return nil
			}
		}
		if _, err := n.read(ctx); err != nil {
			return err
		}
		return cmp.Or(kube.Classify("read the pod's log", err, roleHint), step.ErrAgain)
	})
	if step.ExitCode(err) == step.ExitTimeout && len(console) > 0 {
		return step.TimeoutError("systemd has not finished booting: %s", excerpt(string(console)))
	}
	return err
}
