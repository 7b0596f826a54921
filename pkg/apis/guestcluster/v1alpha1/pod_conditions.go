package v1alpha1

// Reasons of pod instances and their pools.
const (
	ReasonPodNodesDisabled      Reason = "PodNodesDisabled"
	ReasonPrivilegedPodsRefused Reason = "PrivilegedPodsRefused"
	ReasonInvalidNodeImage      Reason = "InvalidNodeImage"
	ReasonNodeOutOfMemory       Reason = "NodeOutOfMemory"
	ReasonNodeLost              Reason = "NodeLost"
)
