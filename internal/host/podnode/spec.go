// Package podnode describes a node that is a pod of the management cluster: its
// spec, its boot script and its kubeadm settings. It does no I/O.
package podnode

import (
	_ "embed"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"opdev.io/guestcluster/internal/base/topology"
	"opdev.io/guestcluster/internal/host/kubeadm"
	"opdev.io/guestcluster/internal/host/podjob"
)

const (
	// systemMemory is kept from pods for systemd, containerd and the kubelet.
	systemMemory = 300 << 20
	volumePath   = "/var/lib/guestcluster-volume"
	// machineLibPath has the machine's /lib until the boot script has taken the kernel modules from it.
	machineLibPath = "/var/lib/guestcluster-machine-lib"
	// minDisk is the smallest diskLimit.
	minDisk = 1 << 30
)

var (
	// InotifyScript defines the shell functions inotify_need and check_inotify.
	//go:embed scripts/inotify.sh
	InotifyScript string
	//go:embed scripts/start.sh
	startScript string
	//go:embed scripts/confine.sh
	confineScript string
	//go:embed scripts/thaw.sh
	thawScript string
	//go:embed scripts/shutdown.sh
	shutdownScript string
	//go:embed scripts/boot.sh
	bootScript string

	commentLine = regexp.MustCompile(`(?m)^ *(#.*)?\n`)
)

// Name returns the name of a Node, which is also its hostname. Node 0 is the control plane.
func Name(node int) string {
	if node == 0 {
		return "control-plane"
	}
	return "worker-" + strconv.Itoa(node)
}

// InotifyInstances returns how many inotify instances a node needs with cgroup v2, for its own programs and a few pods.
func InotifyInstances(node int) int {
	if node == 0 {
		return 48
	}
	return 24
}

// Spec returns the spec of a node's pod, without its placement and its ServiceAccount.
func Spec(job *podjob.Job, node int) corev1.PodSpec {
	container := corev1.Container{
		Name: podjob.Container, Image: job.Template.Image,
		Command: []string{"/bin/sh", "-c", literal(fmt.Sprintf("not_node_image=%d\n%s", podjob.ExitNotNodeImage, startScript)), "start"},
		Args: []string{
			literal(InotifyScript + confineScript + thawScript + shutdownScript + bootScript), volumePath,
			strconv.FormatInt((job.Memory.Value()-systemMemory)>>10, 10), strconv.Itoa(int(job.Cores)), strconv.Itoa(InotifyInstances(node)),
			machineLibPath,
		},
		// systemd reports its progress only to a terminal.
		TTY:             true,
		SecurityContext: &corev1.SecurityContext{Privileged: new(true), RunAsUser: new(int64(0))},
		VolumeMounts:    []corev1.VolumeMount{{Name: "data", MountPath: volumePath}, {Name: "lib", MountPath: machineLibPath, ReadOnly: true}},
		Resources:       topology.NodeResources(job.Cores, job.Memory, &job.Template),
	}
	if node == 0 {
		container.Ports = []corev1.ContainerPort{{Name: "api", ContainerPort: kubeadm.APIPort}}
	}
	return corev1.PodSpec{
		Hostname:   Name(node),
		Containers: []corev1.Container{container},
		Volumes: []corev1.Volume{
			{Name: "data", EmptyDir: &corev1.EmptyDirVolumeSource{}},
			// A mount of /lib/modules itself would create that folder on a machine that lacks it, or fail there.
			{Name: "lib", HostPath: &corev1.HostPathVolumeSource{Path: "/lib"}},
		},
		// A restarted container would have lost the node's files.
		RestartPolicy: corev1.RestartPolicyNever,
		// Only a busy node needs this long for scripts/shutdown.sh.
		TerminationGracePeriodSeconds: new(int64(10)),
		AutomountServiceAccountToken:  new(false),
		EnableServiceLinks:            new(false),
	}
}

// literal drops a script's comment lines, and keeps the kubelet from expanding $(NAME) and $$ in it.
func literal(script string) string {
	return strings.ReplaceAll(commentLine.ReplaceAllString(script, ""), "$", "$$")
}
