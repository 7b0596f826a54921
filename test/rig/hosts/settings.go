package hosts

import "opdev.io/guestcluster/test/rig/builds"

// The hosts' network.
const (
	Bridge      = "hosts0"
	GatewayIPv4 = prefixIPv4 + "1"
	Domain      = "hosts.rig.test"

	prefixIPv4 = "10.88.0."
	prefixIPv6 = "fd00:88::"
)

// First and Last bound the host numbers.
const (
	First = 10
	Last  = 99
)

// User logs in with Lab.PrivateKey and runs sudo without a password.
const User = "ops"

// KubernetesVersion is the version of the running rig, which the mirror serves too.
var KubernetesVersion = builds.RigKubernetes().Version()

// The other versions on the mirror.
const (
	ContainerdVersion = "v2.4.4"
	RuncVersion       = "v1.6.1"
	CNIPluginsVersion = "v1.10.0"
)

const (
	// DownloadServer is the mirror and the registry. Lab.CA signs its certificate.
	DownloadServer = "downloads." + Domain
	// MirrorURL serves release files at /<upstream host>/<upstream path>.
	MirrorURL = "https://" + DownloadServer + "/mirror"
	// CorruptMirrorURL is MirrorURL with a kubeadm that does not match its checksum.
	CorruptMirrorURL = "https://" + DownloadServer + "/corrupt"
	// ImageRepository has the images that kubeadm pulls.
	ImageRepository = DownloadServer + "/k8s"
	// WorkloadImage is BusyBox, with sh, httpd, wget and nslookup.
	WorkloadImage = DownloadServer + "/busybox:latest"
	// DockerHub is another name of DownloadServer inside the rig.
	DockerHub = "registry-1.docker.io"
	// ExampleImage is WorkloadImage under the path that the examples pull from Docker Hub.
	ExampleImage = DownloadServer + "/library/busybox:1.37"
)

// PodCIDR and ServiceCIDR do not overlap the rig's own networks.
const (
	PodCIDR     = "10.245.0.0/16"
	ServiceCIDR = "10.97.0.0/16"
)

// ContainerdConfig is the drop-in that test hosts need: without
// CAP_SYS_RESOURCE, containerd cannot lower an OOM score.
const ContainerdConfig = `version = 3

[plugins."io.containerd.cri.v1.runtime"]
  restrict_oom_score_adj = true
`

// KubeadmPatches are the merge patches that test hosts need. The machine may
// have cgroup v1 and a nearly full disk, and its conntrack limit is global.
var KubeadmPatches = []string{
	`apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
nodeRegistration: {ignorePreflightErrors: [SystemVerification]}
`,
	`apiVersion: kubeadm.k8s.io/v1beta4
kind: JoinConfiguration
nodeRegistration: {ignorePreflightErrors: [SystemVerification]}
`,
	`apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
failCgroupV1: false
imageGCHighThresholdPercent: 100
evictionHard: {nodefs.available: 1%, imagefs.available: 1%}
`,
	`apiVersion: kubeproxy.config.k8s.io/v1alpha1
kind: KubeProxyConfiguration
conntrack: {maxPerCore: 0}
`,
}
