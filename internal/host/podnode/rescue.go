package podnode

import (
	_ "embed"
	"regexp"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"opdev.io/guestcluster/internal/host/podjob"
)

const machineCgroups = "/run/machine-cgroups"

var (
	//go:embed scripts/rescue.sh
	rescueScript string

	containerID = regexp.MustCompile(`^[a-z-]+://([0-9a-f]{64})$`)
)

// RescueSpec returns the spec of a pod that thaws the cgroups below a node's container, on the node's machine.
// It returns false if that container does not run.
func RescueSpec(node *corev1.Pod) (corev1.PodSpec, bool) {
	var id []string
	for _, status := range node.Status.ContainerStatuses {
		if status.Name == podjob.Container && status.State.Running != nil {
			id = containerID.FindStringSubmatch(status.ContainerID)
		}
	}
	if id == nil {
		return corev1.PodSpec{}, false
	}
	size := corev1.ResourceList{corev1.ResourceMemory: resource.MustParse("64Mi"), corev1.ResourceCPU: resource.MustParse("100m")}
	container := corev1.Container{
		Name: "thaw", ImagePullPolicy: corev1.PullIfNotPresent,
		Command:         []string{"/bin/bash", "-c", literal(thawScript + rescueScript), "thaw", machineCgroups, id[1]},
		SecurityContext: &corev1.SecurityContext{Privileged: new(true), RunAsUser: new(int64(0))},
		VolumeMounts:    []corev1.VolumeMount{{Name: "cgroups", MountPath: machineCgroups}},
		Resources:       corev1.ResourceRequirements{Requests: size, Limits: size},
	}
	for _, c := range node.Spec.Containers {
		if c.Name == podjob.Container {
			container.Image = c.Image
		}
	}
	return corev1.PodSpec{
		NodeName: node.Spec.NodeName, Tolerations: []corev1.Toleration{{Operator: corev1.TolerationOpExists}},
		// The image of a sandboxed node must not run outside a sandbox.
		RuntimeClassName:   node.Spec.RuntimeClassName,
		ServiceAccountName: node.Spec.ServiceAccountName, ImagePullSecrets: node.Spec.ImagePullSecrets,
		Containers:                    []corev1.Container{container},
		Volumes:                       []corev1.Volume{{Name: "cgroups", HostPath: &corev1.HostPathVolumeSource{Path: "/sys/fs/cgroup"}}},
		RestartPolicy:                 corev1.RestartPolicyOnFailure,
		TerminationGracePeriodSeconds: new(int64(1)),
		AutomountServiceAccountToken:  new(false),
		EnableServiceLinks:            new(false),
	}, true
}
