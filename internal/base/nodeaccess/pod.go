package nodeaccess

import (
	"cmp"
	"fmt"
	"strconv"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

const (
	// The static pods of kubeadm need host paths too, so Pod Security allows them in this namespace.
	helperNamespace = metav1.NamespaceSystem
	helperContainer = "helper"
	labelPrefix     = "guestcluster.opdev.io/"
	socket          = "/run/containerd/containerd.sock"
)

var containerdEnv = []corev1.EnvVar{
	{Name: "CONTAINERD_NAMESPACE", Value: "k8s.io"}, {Name: "CONTAINERD_SUPPRESS_DEPRECATION_WARNINGS", Value: "true"},
}

// Spec describes a helper.
type Spec struct {
	// Purpose is part of the pod's name and of its label's key.
	Purpose string
	// Containerd gives the helper containerd's socket, and its client the namespace of Kubernetes.
	Containerd bool
	// Privileged lets the helper enter the node's namespaces.
	Privileged bool
	// MilliCPU is requested if the node has room. Without a request, a pod gets almost no time on a busy node.
	MilliCPU int64
	// Lifetime ends the pod of a client that was killed.
	Lifetime time.Duration

	// keepsFiles is set if its scripts need a working directory of their own.
	keepsFiles bool
	// critical pods are admitted under pressure. The kubelet also evicts others to fit them, so they request nothing.
	critical bool
}

// fallback returns a Spec that a kubelet may admit, after it has refused this one for the reason.
func (s Spec) fallback(reason string) (_ Spec, ok bool) {
	switch {
	case reason == "OutOfcpu" && s.MilliCPU > 0:
		s.MilliCPU = 0
		return s, true
	case reason == "Evicted" && s.Privileged && !s.critical:
		s.MilliCPU, s.critical = 0, true
		return s, true
	}
	return s, false
}

// pod runs the node's own programs with the node's libraries, so its image only has to be present.
func (s Spec) pod(n Node, image, id string) *corev1.Pod {
	container := corev1.Container{
		Name: helperContainer, Image: image, ImagePullPolicy: corev1.PullIfNotPresent,
		Command: []string{"/usr/bin/sleep", strconv.Itoa(int(s.Lifetime.Seconds()))}, WorkingDir: "/dev/shm",
		Env: []corev1.EnvVar{{Name: "PATH", Value: "/usr/local/bin:/usr/bin"}},
		SecurityContext: &corev1.SecurityContext{
			RunAsUser: new(int64(0)), RunAsGroup: new(int64(0)), SELinuxOptions: &corev1.SELinuxOptions{Type: "spc_t"},
			Privileged: &s.Privileged, AllowPrivilegeEscalation: &s.Privileged,
		},
	}
	if !s.Privileged {
		container.SecurityContext.Capabilities = &corev1.Capabilities{Drop: []corev1.Capability{"ALL"}}
	}
	if s.MilliCPU > 0 {
		container.Resources.Requests = corev1.ResourceList{corev1.ResourceCPU: *resource.NewMilliQuantity(s.MilliCPU, resource.DecimalSI)}
	}
	// A host path that does not exist would be created, or keep the pod from starting.
	paths := []string{"/usr", "/lib"}
	if n.Arch != "arm64" {
		paths = append(paths, "/lib64")
	}
	if s.Containerd {
		paths = append(paths, socket)
		container.Env = append(container.Env, containerdEnv...)
	}
	var volumes []corev1.Volume
	for i, path := range paths {
		name, kind := fmt.Sprintf("host-%d", i), corev1.HostPathDirectory
		if path == socket {
			kind = corev1.HostPathSocket
		}
		volumes = append(volumes, corev1.Volume{Name: name, HostPath: &corev1.HostPathVolumeSource{Path: path, Type: &kind}})
		container.VolumeMounts = append(container.VolumeMounts, corev1.VolumeMount{Name: name, MountPath: path, ReadOnly: true})
	}
	pod := &corev1.Pod{
		GenerateName: "guestcluster-" + s.Purpose + "-", Labels: map[string]string{labelPrefix + s.Purpose: id},
		// kubectl drain refuses a node that has a pod without a controller.
		OwnerReferences: []metav1.OwnerReference{{APIVersion: "v1", Kind: "Node", Name: n.Name, UID: n.uid, Controller: new(true)}},
		Spec: corev1.PodSpec{
			NodeName: n.Name, Tolerations: []corev1.Toleration{{Operator: corev1.TolerationOpExists}},
			HostNetwork: true, HostPID: s.Privileged, DNSPolicy: corev1.DNSDefault, EnableServiceLinks: new(false), AutomountServiceAccountToken: new(false),
			RestartPolicy: corev1.RestartPolicyNever, TerminationGracePeriodSeconds: new(int64(0)),
			Containers: []corev1.Container{container}, Volumes: volumes,
		},
	}
	if s.critical {
		pod.Spec.PriorityClassName = "system-node-critical"
	}
	return pod
}

func ended(pod *corev1.Pod) bool {
	return pod.Status.Phase == corev1.PodFailed || pod.Status.Phase == corev1.PodSucceeded
}

// complaint is what a pod's status says against it, if anything.
func complaint(pod *corev1.Pod) string {
	text := pod.Status.Message
	for _, status := range pod.Status.ContainerStatuses {
		if state := status.State.Waiting; state != nil {
			text = cmp.Or(text, state.Message)
		}
		if state := status.State.Terminated; state != nil {
			text = cmp.Or(text, state.Message, fmt.Sprintf("exit code %d", state.ExitCode))
		}
	}
	return text
}
