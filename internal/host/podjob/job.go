// Package podjob is what the controller tells the step that builds a cluster of type pod.
package podjob

import (
	"cmp"
	"strconv"

	"k8s.io/apimachinery/pkg/api/resource"

	"opdev.io/guestcluster/internal/base/topology"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

const (
	// Key holds the Job, as JSON, in the instance's identity Secret.
	Key = "pod-job.json"
	// Container is the only container of a node pod.
	Container = "node"
	// ExitNotNodeImage is the exit code of a container whose image lacks a part of a node image.
	// Its termination message names the part.
	ExitNotNodeImage = 78
)

// Job describes the cluster. Proxy and trusted CA are in the same Secret: see package egress.
type Job struct {
	// Template is the instance's, with the defaults of CIDRs, CNI and storage.
	Template v1alpha1.PodTemplate `json:"template"`
	// Memory and Cores are the limits of each node.
	Memory resource.Quantity `json:"memory"`
	Cores  int32             `json:"cores"`
	// Pods names the node pods, the control plane first. Each attempt gets new pods of these names.
	Pods []string `json:"pods"`
	// RegistryHosts maps a registry to containerd's hosts.toml for it.
	RegistryHosts map[string]string `json:"registryHosts,omitempty"`
	// Manifests is the data of the ConfigMap that the template names.
	Manifests map[string]string `json:"manifests,omitempty"`
	// Mirrors are the instance's imageMirrors.
	Mirrors []v1alpha1.ImageMirror `json:"mirrors,omitempty"`
	// Files are those of the template, then those of its nodes, with an entry for each file of a directory.
	Files []File `json:"files,omitempty"`
}

// File is a file for the nodes.
type File struct {
	// Node is empty for all nodes.
	Node string `json:"node,omitempty"`
	Path string `json:"path"`
	Mode int32  `json:"mode"`
	// Secret is true if the data is from a Secret.
	Secret bool `json:"secret,omitempty"`
	// Data has a key of its own in the identity Secret, so that it is hidden in the log of a failure.
	Data []byte `json:"-"`
}

// FileKey holds the data of an entry of Files in the identity Secret.
func FileKey(index int) string { return "pod-file-" + strconv.Itoa(index) }

// New returns the job of a template of type pod, without pods, registries, manifests and files.
func New(t *v1alpha1.ClusterTemplate) *Job {
	job := &Job{Template: *t.Pod, Mirrors: t.ImageMirrors}
	job.Cores, job.Memory = topology.PodNodeSize(t)
	// kubeadm's defaults are often the networks of the management cluster. These are reserved for tests (RFC 2544).
	job.Template.PodCIDR = cmp.Or(t.Pod.PodCIDR, "198.18.0.0/16")
	job.Template.ServiceCIDR = cmp.Or(t.Pod.ServiceCIDR, "198.19.0.0/17")
	job.Template.CNI = cmp.Or(t.Pod.CNI, v1alpha1.PodCNIRouted)
	job.Template.Storage = cmp.Or(t.Pod.Storage, v1alpha1.StorageLocalPath)
	return job
}
