package createnodepool

import (
	"fmt"

	configv1 "github.com/openshift/api/config/v1"
	hyperv1 "github.com/openshift/hypershift/api/hypershift/v1beta1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/steps/step"
	"opdev.io/guestcluster/pkg/steps/virt"
	"opdev.io/guestcluster/pkg/steps/virt/hosted"
)

const refused = "was rejected by HyperShift"

var warnings = []hosted.Rule{
	// HyperShift leaves the status empty when the ignition server reports an error.
	{Condition: hyperv1.NodePoolValidGeneratedPayloadConditionType, Advice: "see the log of pod ignition-server"},
	{Condition: hyperv1.NodePoolClusterNetworkCIDRConflictType, Bad: metav1.ConditionTrue, Advice: "harmless if the address is OVN's own port"},
}

// healthy says whether all nodes are there and well. Both are asked for: no
// node is not healthy, and fewer than wanted may all be.
func healthy(pool *hyperv1.NodePool, wanted uint) bool {
	return pool.Status.Replicas == int32(wanted) &&
		hosted.Find(hosted.OfPool(pool), hyperv1.NodePoolAllNodesHealthyConditionType).Status == metav1.ConditionTrue
}

// judgeNodes says what the nodes wait for; the most telling comes first.
func judgeNodes(cluster *hyperv1.HostedCluster, pool *hyperv1.NodePool, wanted uint) hosted.State {
	bad, subject, namespace := metav1.ConditionFalse, "NodePool "+pool.Namespace+"/"+pool.Name, "namespace "+pool.Namespace+"-"+pool.Name
	if len(pool.Status.Conditions) == 0 {
		return hosted.NoStatus(subject)
	}
	api := "the load balancer of Service kube-apiserver (proxy.noProxy)"
	if address := hosted.NodePortAddress(cluster); address != "" {
		api = "the node port of Service kube-apiserver at " + address + " (template.hcp.nodePortAddress)"
	}
	state := hosted.Judge(subject, hosted.OfPool(pool), []hosted.Rule{
		{Condition: hyperv1.NodePoolValidReleaseImageConditionType, Bad: bad, Says: refused, Grace: hosted.Pull, Code: step.ExitUser,
			Advice: "set template.releaseImage to a release that the HyperShift operator supports and the pull secret can pull"},
		{Condition: hyperv1.NodePoolValidPlatformImageType, Bad: bad, Says: refused, Grace: hosted.Pull, Code: step.ExitUser,
			Advice: "the release needs a KubeVirt image of its operating system, which a mirror must also contain (oc-mirror: kubeVirtContainer: true)"},
		{Condition: hyperv1.NodePoolValidMachineConfigConditionType, Bad: bad, Says: refused, Grace: hosted.Flap, Code: step.ExitUser,
			Advice: "correct the mirrors of template.idmsRef or imageMirrors, or the SSH key, accordingly"},
		{Condition: hyperv1.NodePoolValidPlatformConfigConditionType, Bad: bad, Says: refused, Grace: hosted.Flap, Code: step.ExitUser,
			Advice: "correct the pool's template accordingly"},
		{Condition: hyperv1.NodePoolValidMachineTemplateConditionType, Bad: bad, Says: refused, Grace: hosted.Flap, Code: step.ExitUser,
			Advice: "correct the pool's template accordingly"},
		{Condition: hyperv1.NodePoolValidArchPlatform, Bad: bad, Says: refused, Grace: hosted.Flap, Code: step.ExitUser,
			Advice: "set template.releaseImage to a -multi or -x86_64 release"},
		{Condition: string(hyperv1.IgnitionEndpointAvailable), Bad: bad, Says: "is waiting for its ignition server", Grace: virt.Forever, Code: step.ExitInfra,
			Advice: "see Route and pod ignition-server in " + namespace},
		{Condition: hyperv1.NodePoolAllMachinesReadyConditionType, Bad: bad, Says: "is waiting for the VMs of its nodes", Grace: virt.Forever, Code: step.ExitInfra,
			Advice: "see VirtualMachines and DataVolumes in " + namespace + ": a VM needs quota, storage and free capacity on a node that matches vmNodeSelector"},
		{Condition: hyperv1.NodePoolReachedIgnitionEndpoint, Bad: bad, Says: "is waiting for its nodes to fetch their configuration", Grace: virt.Forever, Code: step.ExitInfra,
			Advice: "the VMs must reach Route ignition-server of " + namespace + ": see DNS, NetworkPolicies and the VMs' consoles (virtctl console)"},
		{Condition: hyperv1.NodePoolAllNodesHealthyConditionType, Says: "is waiting for its nodes to join", Grace: virt.Forever, Code: step.ExitInfra,
			Advice: "see the consoles of the VMs in " + namespace + " (virtctl console): nodes must pull images (template.proxy, trustedCARef, imageMirrors) and reach " + api},
	})
	if state.Kind != "" {
		return state
	}
	said := fmt.Sprintf("has %d of %d nodes", pool.Status.Replicas, wanted)
	return hosted.State{Said: said, Trouble: virt.Trouble{Kind: "replicas", Grace: virt.Forever, Text: subject + " " + said + "; see VirtualMachines in " + namespace}}
}

// installed is the version that runs on the nodes, or nothing yet.
func installed(cluster *hyperv1.HostedCluster) string {
	if cluster.Status.Version == nil {
		return ""
	}
	for _, v := range cluster.Status.Version.History {
		if v.State == configv1.CompletedUpdate {
			return v.Version
		}
	}
	return ""
}

// judgeRelease says what the release on healthy nodes waits for.
func judgeRelease(cluster *hyperv1.HostedCluster) hosted.State {
	const advice = "see the guest's ClusterOperators; its ingress needs wildcard Routes: in the management cluster set routeAdmission.wildcardPolicy of IngressController default to WildcardsAllowed"
	says, grace := "is waiting for the operators of its release", virt.Forever
	return hosted.Judge("HostedCluster "+cluster.Namespace+"/"+cluster.Name, cluster.Status.Conditions, []hosted.Rule{
		{Condition: string(hyperv1.HostedClusterAvailable), Bad: metav1.ConditionFalse, Says: "lost its control plane", Grace: grace, Code: step.ExitInfra,
			Advice: "see the pods in namespace " + cluster.Namespace + "-" + cluster.Name},
		{Condition: string(hyperv1.ClusterVersionSucceeding), Bad: metav1.ConditionFalse, Says: says, Grace: grace, Code: step.ExitInfra, Advice: advice},
		{Condition: string(hyperv1.ClusterVersionProgressing), Bad: metav1.ConditionTrue, Says: says, Grace: grace, Code: step.ExitInfra, Advice: advice},
		{Condition: string(hyperv1.ClusterVersionAvailable), Says: says, Grace: grace, Code: step.ExitInfra, Advice: advice},
	})
}
