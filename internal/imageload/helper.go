package imageload

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/util/exec"

	"opdev.io/guestcluster/internal/base/podexec"
)

const (
	// The static pods of kubeadm need host paths too, so Pod Security allows them in this namespace.
	helperNamespace = metav1.NamespaceSystem
	// helperLabel has one value per load.
	helperLabel     = "guestcluster.opdev.io/load"
	helperContainer = "ctr"
	socket          = "/run/containerd/containerd.sock"

	startTimeout   = time.Minute
	startPoll      = 150 * time.Millisecond
	cleanupTimeout = 5 * time.Second
)

// surveyScript prints the helper's own container, which names the snapshotter, and then the snapshots.
const surveyScript = `ids=$(ctr containers list --quiet "labels.\"io.kubernetes.pod.name\"==$1")
[[ $(ctr containers info "${ids%%$'\n'*}") =~ \"Snapshotter\":\ *\"([^\"]+) ]]
echo "${BASH_REMATCH[1]}"
ctr snapshots --snapshotter "${BASH_REMATCH[1]}" list`

// With --local, ctr needs no layer whose snapshot exists, and unpacks through the service that syncs.
const importScript = `ctr images import --local --all-platforms --snapshotter "$1" - >/dev/null`

// helperPod runs the node's own programs with the node's libraries, so its image only has to be present.
func helperPod(n *node, image, load string) *corev1.Pod {
	// A host path that does not exist would be created, or keep the pod from starting.
	paths := []string{"/usr", "/lib", socket}
	if n.arch != "arm64" {
		paths = append(paths, "/lib64")
	}
	container := corev1.Container{
		Name: helperContainer, Image: image, ImagePullPolicy: corev1.PullIfNotPresent,
		// The pod of a load that was killed ends by itself.
		Command: []string{"/usr/bin/sleep", "6h"}, WorkingDir: "/",
		Env: []corev1.EnvVar{
			{Name: "PATH", Value: "/usr/local/bin:/usr/bin"},
			{Name: "CONTAINERD_NAMESPACE", Value: "k8s.io"}, {Name: "CONTAINERD_SUPPRESS_DEPRECATION_WARNINGS", Value: "true"},
		},
		SecurityContext: &corev1.SecurityContext{
			RunAsUser: new(int64(0)), RunAsGroup: new(int64(0)), SELinuxOptions: &corev1.SELinuxOptions{Type: "spc_t"},
			AllowPrivilegeEscalation: new(false), Capabilities: &corev1.Capabilities{Drop: []corev1.Capability{"ALL"}},
		},
	}
	var volumes []corev1.Volume
	for i, path := range paths {
		name, kind := fmt.Sprintf("host-%d", i), corev1.HostPathDirectory
		if path == socket {
			kind = corev1.HostPathSocket
		}
		volumes = append(volumes, corev1.Volume{Name: name, VolumeSource: corev1.VolumeSource{HostPath: &corev1.HostPathVolumeSource{Path: path, Type: &kind}}})
		container.VolumeMounts = append(container.VolumeMounts, corev1.VolumeMount{Name: name, MountPath: path, ReadOnly: true})
	}
	return &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{GenerateName: "guestcluster-load-", Labels: map[string]string{helperLabel: load}},
		Spec: corev1.PodSpec{
			NodeName: n.name, Tolerations: []corev1.Toleration{{Operator: corev1.TolerationOpExists}},
			HostNetwork: true, DNSPolicy: corev1.DNSDefault, EnableServiceLinks: new(false), AutomountServiceAccountToken: new(false),
			RestartPolicy: corev1.RestartPolicyNever, TerminationGracePeriodSeconds: new(int64(0)),
			Containers: []corev1.Container{container}, Volumes: volumes,
		},
	}
}

// helperImage returns an image that the node has. Its status lists only the 50 largest, and with a delay.
func (c *cluster) helperImage(ctx context.Context, n *node) (string, error) {
	if n.pause != "" {
		return n.pause, nil
	}
	var pods corev1.PodList
	if err := c.pods(http.MethodGet).Param("fieldSelector", "spec.nodeName="+n.name).Do(ctx).Into(&pods); err != nil {
		return "", fmt.Errorf("list its pods: %w", err)
	}
	if len(pods.Items) == 0 {
		return "", errors.New("it reports no image from which to start a helper pod: try again in a minute")
	}
	running := slices.IndexFunc(pods.Items, func(pod corev1.Pod) bool { return pod.Status.Phase == corev1.PodRunning })
	return pods.Items[max(running, 0)].Spec.Containers[0].Image, nil
}

// survey starts the node's helper, and asks it which layers the node has.
func (c *cluster) survey(ctx context.Context, n *node, load string) error {
	image, err := c.helperImage(ctx, n)
	if err != nil {
		return err
	}
	// A request that is cancelled could create the pod after the cleanup.
	pod := &corev1.Pod{}
	if err := c.pods(http.MethodPost).Body(helperPod(n, image, load)).Do(context.WithoutCancel(ctx)).Into(pod); err != nil {
		return fmt.Errorf("create a helper pod: %w; the namespace %s must admit pods with host paths", err, helperNamespace)
	}
	n.pod = pod.Name
	var out string
	// The kubelet accepts an exec up to a second before the pod's status says Running.
	err = wait.PollUntilContextTimeout(ctx, startPoll, startTimeout, false, func(ctx context.Context) (bool, error) {
		if out, err = c.run(ctx, n, surveyScript, n.pod, nil); err == nil || pod.Status.Phase == corev1.PodRunning {
			return true, err
		}
		current := &corev1.Pod{}
		if err := c.pods(http.MethodGet).Name(n.pod).Do(ctx).Into(current); err != nil {
			return false, fmt.Errorf("read the helper pod: %w", err)
		}
		if pod = current; pod.Status.Phase == corev1.PodFailed || pod.Status.Phase == corev1.PodSucceeded {
			return false, fmt.Errorf("the helper pod ended: %s", c.trouble(ctx, pod))
		}
		return false, nil
	})
	if wait.Interrupted(err) && ctx.Err() == nil {
		return fmt.Errorf("the helper pod did not answer within %s: %s", startTimeout, c.trouble(ctx, pod))
	}
	if err == nil {
		n.snapshotter, n.snapshots = parseSurvey(out)
	}
	return err
}

// parseSurvey reads a line with the snapshotter, and a table whose columns are key, parent (may be empty) and kind.
func parseSurvey(out string) (snapshotter string, snapshots map[string]bool) {
	snapshotter, table, _ := strings.Cut(out, "\n")
	snapshots = map[string]bool{}
	for line := range strings.Lines(table) {
		if fields := strings.Fields(line); len(fields) > 1 && fields[len(fields)-1] == "Committed" {
			snapshots[fields[0]] = true
		}
	}
	return snapshotter, snapshots
}

// trouble says why a pod does not run.
func (c *cluster) trouble(ctx context.Context, pod *corev1.Pod) string {
	text := pod.Status.Message
	for _, status := range pod.Status.ContainerStatuses {
		if state := status.State.Waiting; state != nil {
			text = cmp.Or(text, state.Message)
		}
		if state := status.State.Terminated; state != nil {
			text = cmp.Or(text, state.Message, fmt.Sprintf("exit code %d", state.ExitCode))
		}
	}
	if text == "" {
		var events corev1.EventList
		err := c.core.Get().Namespace(helperNamespace).Resource("events").Param("fieldSelector", "type=Warning,involvedObject.name="+pod.Name).Do(ctx).Into(&events)
		if err == nil && len(events.Items) > 0 {
			text = events.Items[len(events.Items)-1].Message
		}
	}
	return cmp.Or(text, "check the node's kubelet")
}

// run runs a script with one argument in the node's helper, and returns its output.
func (c *cluster) run(ctx context.Context, n *node, script, arg string, stdin io.Reader) (string, error) {
	out, err := podexec.Run(ctx, c.config, c.pods(http.MethodPost).Name(n.pod).SubResource("exec").URL(),
		podexec.Command{Container: helperContainer, Args: []string{"/usr/bin/bash", "-ec", script, "bash", arg}, Stdin: stdin})
	if _, exited := errors.AsType[exec.CodeExitError](err); exited {
		return "", fmt.Errorf("containerd's client failed: %s", cmp.Or(strings.TrimSpace(out.Stderr), err.Error()))
	}
	if err != nil {
		return "", fmt.Errorf("run a command in the helper pod: %w", err)
	}
	return out.Stdout, nil
}

func (c *cluster) deleteHelpers(ctx context.Context, load string, report Reporter) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), cleanupTimeout)
	defer cancel()
	selector := helperLabel + "=" + load
	if err := c.pods(http.MethodDelete).Param("labelSelector", selector).Do(ctx).Error(); err != nil {
		report.Printf("Warning: the pods with the label %s remain in %s: %v", selector, helperNamespace, err)
	}
}
