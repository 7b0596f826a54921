package guestcluster

// Names that type pod uses.
const (
	// PodNodesLabel on a namespace enables type pod there; its value must be "true".
	PodNodesLabel = GroupName + "/pod-nodes"
	// PodSecurityAnnotation on a namespace holds the Pod Security level that it enforced
	// before type pod was enabled, or "" for none. Uninstalling restores that level.
	PodSecurityAnnotation = GroupName + "/previous-pod-security"
	// NodeLabel carries the number of a node on its pod. The control plane is 0.
	NodeLabel = GroupName + "/node"
	// NodeServiceAccount is the ServiceAccount of all node pods in a namespace.
	NodeServiceAccount = "guestcluster-node"
)
