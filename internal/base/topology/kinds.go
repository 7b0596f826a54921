package topology

import "k8s.io/apimachinery/pkg/runtime/schema"

// Resources of KubeVirt, CDI and HyperShift.
var (
	VirtualMachines         = schema.GroupVersionResource{Group: "kubevirt.io", Version: "v1", Resource: "virtualmachines"}
	VirtualMachineInstances = schema.GroupVersionResource{Group: "kubevirt.io", Version: "v1", Resource: "virtualmachineinstances"}
	DataVolumes             = schema.GroupVersionResource{Group: "cdi.kubevirt.io", Version: "v1beta1", Resource: "datavolumes"}
	HostedClusters          = schema.GroupVersionResource{Group: "hypershift.openshift.io", Version: "v1beta1", Resource: "hostedclusters"}
	NodePools               = schema.GroupVersionResource{Group: "hypershift.openshift.io", Version: "v1beta1", Resource: "nodepools"}
)

// Conditions that report the health of a provisioned cluster.
const (
	// ConditionPaused is set on a VMI by a user, or when its storage fails.
	ConditionPaused       = "Paused"
	ConditionAvailable    = "Available"
	ConditionNodesHealthy = "AllNodesHealthy"
)

// Kind is a kind that the management cluster may not serve.
type Kind struct {
	Resource schema.GroupVersionResource
	// Label is present on the objects of instances. Only those are watched.
	Label string
	// Condition is the status condition that the cache keeps, if any.
	Condition string
}

// AllKinds returns the kinds of all topologies.
func AllKinds() []Kind {
	var all []Kind
	for _, t := range topologies {
		all = append(all, t.Kinds...)
	}
	return all
}

// APIs groups the resources of Kinds by API version.
func (t Topology) APIs() map[string][]string {
	apis := map[string][]string{}
	for _, k := range t.Kinds {
		api := k.Resource.GroupVersion().String()
		apis[api] = append(apis[api], k.Resource.Resource)
	}
	return apis
}
