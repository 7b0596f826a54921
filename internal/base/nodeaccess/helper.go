package nodeaccess

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/util/rand"
	"k8s.io/client-go/util/exec"

	"opdev.io/guestcluster/internal/base/podexec"
	"opdev.io/guestcluster/internal/base/sleep"
)

const (
	startPoll = 150 * time.Millisecond
	// slowStart is the wait after which the node and the pod's Events are read too.
	slowStart      = 3 * time.Second
	notifyPeriod   = 30 * time.Second
	cleanupTimeout = 5 * time.Second
)

// Helper is a pod on a node.
type Helper struct {
	cluster       *Cluster
	pod, selector string
}

// ScriptError is a script that failed in a helper.
type ScriptError struct {
	Status int
	Stderr string
}

func (e *ScriptError) Error() string {
	return cmp.Or(strings.TrimSpace(e.Stderr), fmt.Sprintf("exit status %d", e.Status))
}

// Start creates a helper, and returns the output of its first script, which may run more than once and gets the pod's name as $1.
// After an error, no pod remains.
func (c *Cluster) Start(ctx context.Context, n Node, spec Spec, script string, args ...string) (*Helper, string, error) {
	image, err := c.image(ctx, n)
	if err != nil {
		return nil, "", err
	}
	for {
		id := rand.String(10)
		h, s := &Helper{cluster: c, selector: labelPrefix + spec.Purpose + "=" + id}, &startup{pod: &corev1.Pod{}}
		err := c.create(ctx, spec.pod(n, image, id), s.pod)
		if apierrors.IsForbidden(err) || apierrors.IsInvalid(err) {
			return nil, "", fmt.Errorf("create a helper pod: %w; the namespace %s must admit %s", err, helperNamespace, spec.needs())
		}
		if err != nil {
			h.Close()
			return nil, "", fmt.Errorf("create a helper pod: %w", err)
		}
		h.pod = s.pod.Name
		out, err := h.await(ctx, s, script, append([]string{h.pod}, args...))
		if err == nil {
			return h, out, nil
		}
		h.Close()
		var again bool
		if spec, again = spec.fallback(s.pod.Status.Reason); !again {
			return nil, "", err
		}
	}
}

// create heeds only the context's deadline. A request that is cancelled could create the pod after the cleanup.
func (c *Cluster) create(ctx context.Context, pod, created *corev1.Pod) error {
	request := c.pods(http.MethodPost).Body(pod)
	if deadline, ok := ctx.Deadline(); ok {
		request.Timeout(min(max(time.Until(deadline), time.Millisecond), requestTimeout))
	}
	return request.Do(context.WithoutCancel(ctx)).Into(created)
}

func (s Spec) needs() string {
	if s.Privileged {
		return "privileged pods"
	}
	return "pods with host paths"
}

// image returns one that the node has. Its status lists only the 50 largest, and with a delay.
func (c *Cluster) image(ctx context.Context, n Node) (string, error) {
	if n.pause != "" {
		return n.pause, nil
	}
	var pods corev1.PodList
	if err := c.pods(http.MethodGet).Param("fieldSelector", "spec.nodeName="+n.Name).Do(ctx).Into(&pods); err != nil {
		return "", fmt.Errorf("list its pods: %w", err)
	}
	if len(pods.Items) == 0 {
		return "", errors.New("it reports no image from which to start a helper pod: try again in a minute")
	}
	running := slices.IndexFunc(pods.Items, func(pod corev1.Pod) bool { return pod.Status.Phase == corev1.PodRunning })
	return pods.Items[max(running, 0)].Spec.Containers[0].Image, nil
}

// await tries the script at once, because the kubelet accepts an exec up to a second before the pod's status says Running.
func (h *Helper) await(ctx context.Context, s *startup, script string, args []string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, slowPatience)
	defer cancel()
	start, notifyAt := time.Now(), notifyPeriod
	for sleep.For(ctx, min(startPoll+s.waited/20, 2*time.Second)) {
		out, err := h.Run(ctx, nil, script, args...)
		if ctx.Err() != nil {
			break
		}
		if err == nil || s.pod.Status.Phase == corev1.PodRunning {
			return out, err
		}
		// A busy API server may time out.
		if current, err := h.read(ctx); err == nil {
			s.pod = current
		} else if apierrors.IsNotFound(err) || apierrors.IsForbidden(err) {
			return "", fmt.Errorf("read the helper pod: %w", err)
		}
		if ended(s.pod) {
			return "", fmt.Errorf("the helper pod ended: %s", cmp.Or(complaint(s.pod), s.pod.Status.Reason))
		}
		if s.waited > slowStart {
			h.cluster.observe(ctx, s)
		}
		if err := s.advance(time.Since(start)); err != nil {
			return "", err
		}
		if s.waited > notifyAt {
			notifyAt = s.waited + notifyPeriod
			h.cluster.notify(fmt.Sprintf("Waiting for the helper pod on node %s: %s", s.pod.Spec.NodeName, s))
		}
	}
	if errors.Is(ctx.Err(), context.Canceled) {
		return "", ctx.Err()
	}
	s.waited = time.Since(start)
	return "", s.failure()
}

func (h *Helper) read(ctx context.Context) (*corev1.Pod, error) {
	pod := &corev1.Pod{}
	return pod, h.cluster.pods(http.MethodGet).Name(h.pod).Do(ctx).Into(pod)
}

// gone reports whether the helper is known never to answer again.
func (h *Helper) gone(ctx context.Context) bool {
	pod, err := h.read(ctx)
	return apierrors.IsNotFound(err) || err == nil && ended(pod)
}

func (h *Helper) endpoint(subresource string) *url.URL {
	endpoint := h.cluster.pods(http.MethodPost).Name(h.pod).SubResource(subresource).URL()
	endpoint.RawQuery = "" // the timeout of short requests
	return endpoint
}

// Run runs a bash script at most once, and returns its output. stdin may be nil. A script that fails returns a *ScriptError.
func (h *Helper) Run(ctx context.Context, stdin io.Reader, script string, args ...string) (string, error) {
	out, err := podexec.Run(ctx, h.cluster.config, h.endpoint("exec"),
		podexec.Command{Container: helperContainer, Args: append([]string{"/usr/bin/bash", "-ec", script, "bash"}, args...), Stdin: stdin})
	if exit, exited := errors.AsType[exec.CodeExitError](err); exited {
		return "", &ScriptError{exit.Code, out.Stderr}
	}
	if err != nil {
		return "", fmt.Errorf("run a command in the helper pod: %w", err)
	}
	return out.Stdout, nil
}

// Close deletes the pod. It has a time limit of its own, so that it works after an interruption.
func (h *Helper) Close() {
	ctx, cancel := context.WithTimeout(context.Background(), cleanupTimeout)
	defer cancel()
	if err := h.cluster.pods(http.MethodDelete).Param("labelSelector", h.selector).Do(ctx).Error(); err != nil {
		h.cluster.notify(fmt.Sprintf("Warning: the pod with the label %s remains in %s: %v", h.selector, helperNamespace, err))
	}
}
