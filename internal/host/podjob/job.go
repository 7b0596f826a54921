// Package podjob is what the controller tells the step that builds a cluster of type pod.
package podjob

import (
	"cmp"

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
}

// New returns the job of a template of type pod, without pods, registries and manifests.
func New(t *v1alpha1.ClusterTemplate) *Job {
	job := &Job{Template: *t.Pod}
	job.Cores, job.Memory = topology.PodNodeSize(t)
	// kubeadm's defaults are often the networks of the management cluster. These are reserved for tests (RFC 2544).
	job.Template.PodCIDR = cmp.Or(t.Pod.PodCIDR, "198.18.0.0/16")
	job.Template.ServiceCIDR = cmp.Or(t.Pod.ServiceCIDR, "198.19.0.0/17")
	job.Template.CNI = cmp.Or(t.Pod.CNI, v1alpha1.PodCNIRouted)
	job.Template.Storage = cmp.Or(t.Pod.Storage, v1alpha1.StorageLocalPath)
	return job
}
