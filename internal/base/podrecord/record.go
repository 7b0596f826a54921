// Package podrecord is the ConfigMap in which a cluster of type pod says how it was built.
// The provisioning step writes it for lessees, who may not be allowed to read the pool.
package podrecord

import "opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"

// The ConfigMap is in the guest cluster. Its key holds a Record as JSON.
const (
	Namespace = "kube-system"
	Name      = "guestcluster-pod-template"
	Key       = "record.json"
)

// Record describes a cluster. Clusters of other types and of earlier releases have none.
type Record struct {
	// Template is the instance's, with the defaults of CIDRs, CNI and storage.
	Template v1alpha1.PodTemplate `json:"template"`
	// Mirrors are the imageMirrors of the instance.
	Mirrors []v1alpha1.ImageMirror `json:"mirrors,omitempty"`
	// Files lists what the template put on the nodes, with an entry for each file of a directory.
	Files []File `json:"files,omitempty"`
}

// File is a file on one node.
type File struct {
	Node string `json:"node"`
	Path string `json:"path"`
	// SHA256 is the digest of the content, in hexadecimal.
	SHA256 string `json:"sha256"`
}
