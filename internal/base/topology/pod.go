package topology

import (
	"cmp"

	"k8s.io/apimachinery/pkg/api/resource"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// ClusterRoles that an administrator binds in a namespace to enable type pod.
const (
	// PodNodesRole lets the controller create node pods.
	PodNodesRole = "guestcluster-pod-nodes"
	// NodeSCCRole lets the nodes' ServiceAccount run privileged pods on OpenShift.
	NodeSCCRole = "guestcluster-node-scc"
)

// The label with which a namespace selects its Pod Security level, and the level that admits node pods.
const (
	PodSecurityLabel      = "pod-security.kubernetes.io/enforce"
	PodSecurityPrivileged = "privileged"
)

// PodNodeSize returns the limits of each node of a template of type pod.
func PodNodeSize(t *v1alpha1.ClusterTemplate) (cores int32, memory resource.Quantity) {
	return cmp.Or(t.Cores, 2), cmp.Or(t.Memory, new(resource.MustParse("2Gi"))).DeepCopy()
}
