package hosted

import (
	"time"

	hyperv1 "github.com/openshift/hypershift/api/hypershift/v1beta1"

	"opdev.io/guestcluster/pkg/steps/internal/limit"
)

const (
	// lasting is longer than an operator's restart and the change of its leader.
	lasting = 5 * time.Minute
	// long is longer than an update of KubeVirt. HyperShift's tests wait as long for a kubeconfig or a first connection.
	long = limit.Upstream
	// slow is for a fault that looks like a slow pull. HyperShift's tests wait as long for a control plane or a DNS name.
	slow = 30 * time.Minute
)

const (
	refused = "was rejected by HyperShift"
	// unauthorized matches a registry's refusal of a login.
	unauthorized = `(?i:unauthorized|authentication required|invalid username/password)`
	// aboutRelease matches the errors of HyperShift's operator while it reads a release.
	aboutRelease = `(?i:controlPlaneOperatorImage|release (image|metadata|payload))`

	adviceRelease = "set template.releaseImage to a release that the HyperShift operator supports " +
		"and the pull secret can pull"
	adviceLogin    = "give the Secret of template.pullSecretRef a valid login for the registry of template.releaseImage"
	adviceTemplate = "correct the pool's template or the management cluster accordingly"
	adviceOperator = "see the log of Deployment operator in namespace hypershift"
	adviceIngress  = "see the guest's ClusterOperators; its ingress needs wildcard Routes: in the management cluster " +
		"set routeAdmission.wildcardPolicy of IngressController default to WildcardsAllowed"
)

// table has every condition that HyperShift 4.18 to 4.22 sets on a HostedCluster or a NodePool. Of the rows for one
// condition, the first that matches counts. Of several faults or stages, the first is shown.
func table(cluster *hyperv1.HostedCluster) []row {
	namespace := "namespace " + cluster.Namespace + "-" + cluster.Name
	adviceBalancer := "a Service in " + namespace + " needs an address, and its provider is slow or missing: " +
		"set template.hcp.apiPublishing to NodePort, or install MetalLB or another provider with free addresses"
	adviceServices := "see the Services and Routes in " + namespace
	adviceAddress := "pods must reach the address of Service kube-apiserver in " + namespace +
		": set template.hcp.apiPublishing to NodePort, or correct the load balancer's addresses"
	api := "the load balancer of Service kube-apiserver (proxy.noProxy)"
	address := NodePortAddress(cluster)
	if address != "" {
		adviceAddress = "set template.hcp.nodePortAddress to an address at which pods reach node ports"
		api = "the node port of Service kube-apiserver at " + address + " (template.hcp.nodePortAddress)"
	}
	adviceVMs := "see VirtualMachines and DataVolumes in " + namespace +
		": a VM needs quota, storage and free capacity on a node that matches vmNodeSelector"

	return []row{
		// Faults of the HostedCluster.
		ofCluster("SupportedHostedCluster", no).
			fails(atOnce, user, refused, "configure the HyperShift operator for platform KubeVirt"),
		ofCluster("ValidReleaseImage", no).saying(`(latest|minimum) version supported|releases before`).
			fails(atOnce, user, refused, adviceRelease),
		ofCluster("ValidReleaseImage", no).saying(unauthorized).fails(Pull, user, "cannot read its release", adviceLogin),
		ofCluster("ValidReleaseImage", no).fails(Pull, user, refused, adviceRelease),
		ofCluster("ValidConfiguration", no).saying(`unable to validate OpenShift Virtualization version`).
			fails(long, infra, "is waiting for KubeVirt's API",
				"check that OpenShift Virtualization is installed, and that its pods virt-api are ready"),
		ofCluster("ValidConfiguration", no).fails(Flap, user, refused, adviceTemplate),
		ofCluster("ValidHostedControlPlaneConfiguration", no).fails(Flap, user, refused, adviceTemplate),
		ofCluster("ReconciliationActive", no).
			fails(lasting, user, "is paused", "remove spec.pausedUntil of the HostedCluster"),
		ofCluster("PlatformCredentialsFound", no).fails(Pull, infra, "has no credentials for KubeVirt", adviceOperator),
		ofCluster("ReconciliationSucceeded", no).saying(`configuration is invalid`).ignored(), // repeats ValidConfiguration
		ofCluster("ReconciliationSucceeded", no).saying(`IMAGE_KUBEVIRT_CAPI_PROVIDER`).
			fails(lasting, user, "can get no nodes",
				"this prints the command that sets it: kubectl guestcluster check --type hcp -n "+cluster.Namespace),
		ofCluster("ReconciliationSucceeded", no).saying(`backwards compatible image`).
			fails(Pull, user, "can get no Cluster API",
				"HyperShift takes it from a second release: mirror that release too, and let the pull secret pull it"),
		// New clusters in one namespace use the same name for this Route, and try again.
		ofCluster("ReconciliationSucceeded", no).saying(`temporary route`).
			fails(lasting, infra, "is waiting for its base domain", "if that lasts, check the default IngressController"),
		// HyperShift 4.19 to 4.22 report a release that they cannot read only here.
		ofCluster("ReconciliationSucceeded", no).before("ValidReleaseImage").saying(aboutRelease+".*"+unauthorized).
			fails(Pull, user, "cannot read its release", adviceLogin),
		ofCluster("ReconciliationSucceeded", no).before("ValidReleaseImage").saying(aboutRelease).
			fails(Pull, user, "is waiting for HyperShift to read its release", "set template.releaseImage to a release "+
				"that HyperShift can pull with the pull secret and the management cluster's own mirrors, proxy and CAs"),
		ofCluster("ReconciliationSucceeded", no).fails(lasting, infra, "is waiting for HyperShift's operator", adviceOperator),
		ofCluster("InfrastructureReady", no).saying(`load balancer is not provisioned`).
			fails(long, infra, "is waiting for its load balancer", adviceBalancer),
		ofCluster("InfrastructureReady", no).saying(`^InfraStatusFailure`).
			fails(lasting, infra, "cannot publish its Services", adviceServices),
		ofCluster("EtcdAvailable", no).saying(`volume claim .* pending`).
			fails(long, infra, "is waiting for the volume of etcd",
				"check template.storageClassName or the default StorageClass, and its provisioner"),
		ofCluster("EtcdRecoveryActive", no).saying(`^EtcdRecoveryJobFailed`).
			fails(lasting, infra, "lost etcd", "see the pods of etcd and their volumes in "+namespace),
		// A resolver can cache for 15 minutes that the name of a new load balancer does not exist.
		ofCluster("Available", no).saying(`^KASLoadBalancerNotReachable: .*no such host`).
			fails(slow, infra, "cannot resolve the name of its own API", "DNS is slow to learn it, or it is wrong; "+adviceAddress),
		// The reason is the same for an API server that answers but is not healthy yet.
		ofCluster("Available", no).saying(`^KASLoadBalancerNotReachable: .*(Get "https://|health check to APIServer)`).
			fails(long, infra, "cannot reach its own API", "its address is slow to answer, or wrong; "+adviceAddress),
		ofCluster("ClusterVersionReleaseAccepted", no).during(release).
			fails(lasting, infra, "cannot load its release", "see the log of pod cluster-version-operator in "+namespace),

		// Faults of the NodePool.
		ofPool("ValidArchPlatform", no).fails(atOnce, user, refused, "set template.releaseImage to a -multi or -x86_64 release"),
		ofPool("UpdateManagementEnabled", no).fails(atOnce, user, refused, "undo the change to the NodePool's spec.management"),
		ofPool("ValidReleaseImage", no).fails(Pull, user, refused, adviceRelease),
		ofPool("ValidPlatformImage", no).fails(Pull, user, refused, "the release needs a KubeVirt image of its operating "+
			"system, which a mirror must also contain (oc-mirror: kubeVirtContainer: true)"),
		// A control plane before 4.20 is available before it writes these.
		ofPool("ValidMachineConfig", no).saying(`core ignition configs`).
			stage("is waiting for its control plane", "see the pods in "+namespace),
		ofPool("ValidMachineConfig", no).
			fails(Flap, user, refused, "correct the mirrors of template.idmsRef or imageMirrors, or the SSH key, accordingly"),
		ofPool("ValidPlatformConfig", no).fails(Flap, user, refused, "correct the pool's template accordingly"),
		ofPool("ValidMachineTemplate", no).fails(Flap, user, refused, "correct the pool's template accordingly"),
		ofPool("ValidTuningConfig", no).fails(Flap, user, refused, "remove spec.tuningConfig of the NodePool"),
		ofPool("ReconciliationActive", no).fails(lasting, user, "is paused", "remove spec.pausedUntil of the NodePool"),
		// HyperShift leaves the status empty when the ignition server reports an error. There is no reason before that.
		ofPool("ValidGeneratedPayload", notTrue).saying(`^\w`).during(nodes).
			fails(long, infra, "has no configuration for its nodes", "see the log of pod ignition-server in "+namespace),
		ofPool("AllMachinesReady", no).saying(`VMCreateFailed|DVFailed|DVImagePullFailed`).
			fails(lasting, infra, "cannot create the VMs of its nodes", adviceVMs),

		// The stages of the control plane. The operator caches releases by name, so it may accept one that the pull secret
		// cannot pull. The control plane's own operator then writes no status.
		ofCluster("InfrastructureReady", unknown).
			stage("is waiting for its control-plane operator", "its node or its image is slow to arrive, or "+
				"template.pullSecretRef cannot pull the release: see Deployment control-plane-operator in "+namespace).
			within(slow),
		ofCluster("InfrastructureReady", no).stage("is waiting for its Services and Routes", adviceServices),
		ofCluster("EtcdAvailable", no).stage("is waiting for etcd", "see pods and PersistentVolumeClaims of etcd in "+
			namespace+": it needs a StorageClass and a node with free capacity"),
		ofCluster("KubeAPIServerAvailable", no).stage("is waiting for its API server",
			"see pod kube-apiserver in "+namespace+": it needs a node with free capacity"),
		// Control planes say "unavailable" from 5.1, and can add the first failure after the list.
		ofCluster("Available", no).
			saying(`components? (to be |un)available: ([\w-]+-catalog, )*[\w-]+-catalog($|\. First failure: )`).
			stage("is waiting for Red Hat's catalogs",
				"their pull is slow, or the site cannot pull from registry.redhat.io: then set template.hcp.catalogs to None").
			within(slow).blaming(user),
		ofCluster("Available", notTrue).during(controlPlane).stage("is waiting for its control plane", "see the pods in "+namespace),
		ofCluster("Available", no).stage("lost its control plane", "see the pods in "+namespace),

		// The stages of the nodes.
		ofCluster("IgnitionEndpointAvailable", no).during(nodes).
			stage("is waiting for its ignition server", "see pod ignition-server in "+namespace),
		ofPool("IgnitionEndpointAvailable", no).during(nodes).
			stage("is waiting for its ignition server", "see Route and pod ignition-server in "+namespace),
		ofPool("AllMachinesReady", no).saying(`DVNotReady`).during(nodes).
			stage("is waiting for the disks of its nodes", "the DataVolumes in "+namespace+" show their progress; "+
				"none starts if the StorageProfile of their class has no claimPropertySets"),
		ofPool("AllMachinesReady", no).during(nodes).stage("is waiting for the VMs of its nodes", adviceVMs),
		ofPool("AllMachinesReady", unknown).during(nodes).stage("is waiting for Cluster API", adviceOperator),
		ofPool("ValidGeneratedPayload", unknown).during(nodes).
			stage("is waiting for the configuration of its nodes", "see the log of pod ignition-server in "+namespace),
		ofPool("ReachedIgnitionEndpoint", no).during(nodes).stage("is waiting for its nodes to fetch their configuration",
			"the VMs must reach Route ignition-server of "+namespace+
				": see DNS, NetworkPolicies and the VMs' consoles (virtctl console)"),
		ofPool("AllNodesHealthy", notTrue).during(nodes).stage("is waiting for its nodes to join",
			"see the consoles of the VMs in "+namespace+" (virtctl console): "+
				"nodes must pull images (template.proxy, trustedCARef, imageMirrors) and reach "+api),

		// The stages of the release.
		ofCluster("ClusterVersionSucceeding", no).during(release).stage("is waiting for the operators of its release", adviceIngress),
		ofCluster("ClusterVersionProgressing", yes).during(release).stage("is waiting for the operators of its release", adviceIngress),
		ofCluster("ClusterVersionAvailable", notTrue).during(release).stage("is waiting for the operators of its release", adviceIngress),

		// These do not stop HyperShift, but can explain a stage that does not end.
		ofCluster("ValidReleaseInfo", no).hint("the release lacks these images"),
		ofCluster("ValidProxyConfiguration", no).hint("correct the ConfigMap of template.trustedCARef"),
		ofCluster("Degraded", yes).hint("see those pods"),
		ofCluster("DataPlaneConnectionAvailable", no).during(release).hint("nodes must reach Route konnectivity-server"),
		ofCluster("ControlPlaneConnectionAvailable", no).during(release).hint("the guest's pods must reach its API"),
		ofPool("ClusterNetworkCIDRConflict", yes).hint("harmless if the address is OVN's own port"),
		ofPool("SupportedVersionSkew", no).hint("nodes and control plane must have the same release"),
	}
}
