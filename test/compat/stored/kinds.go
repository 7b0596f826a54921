package stored

import (
	"k8s.io/apimachinery/pkg/runtime/schema"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
)

// kind is a kind that an installation stores.
type kind struct {
	name, apiVersion, resource string
	// stable is a JSONPath of the fields, besides the UID, that an upgrade must not change.
	stable string
}

const (
	ours           = guestcluster.GroupName + "/v1alpha1"
	infrastructure = "infrastructure.cluster.x-k8s.io/v1alpha1"
	kubeVirt       = "kubevirt.io/v1"
	hyperShift     = "hypershift.openshift.io/v1beta1"
	clusterAPI     = "cluster.x-k8s.io/v1beta2"
	rbac           = "rbac.authorization.k8s.io/v1"

	// bundleKind has no namespace. Its objects count as those of guestcluster-bundles.
	bundleKind = "CRCBundle"

	readyReason = `{.status.conditions[?(@.type=="Ready")].reason}`
	boundReason = `{.status.conditions[?(@.type=="Bound")].reason}`

	// KeptStatus is the JSONPath that says whether the guest of a failed instance is kept.
	KeptStatus     = `{.status.conditions[?(@.type=="Kept")].status}`
	admittedStatus = `{.status.conditions[?(@.type=="GroupAdmitted")].status}`
)

// kinds has owners before their dependents, which the garbage collector would otherwise delete during a restore.
var kinds = []kind{
	{bundleKind, ours, "crcbundles", "{.status.phase} {.status.sha256} {.status.goldenVolume} {.status.sshKeySecretRef}"},
	{"HostInventory", ours, "hostinventories", "{.spec}"},
	{"Host", ours, "hosts", "{.spec} {.status.phase} {.status.lastMachine} " + readyReason},
	{"ClusterPool", ours, "clusterpools", "{.status.inputsHash} {.status.holdGrants} {.status.consecutiveFailures} " +
		`{.status.conditions[?(@.type=="AllInstancesCurrent")].status}`},
	{"ClusterInstance", ours, "clusterinstances", `{.metadata.annotations.guestcluster\.opdev\.io/template-hash} {.spec.claimRef} ` +
		"{.status.phase} {.status.run.uid} {.status.readyTime} {.status.apiEndpoint} " +
		"{.status.healthyAtReady} {.status.failure} " + KeptStatus},
	{"ClusterLease", ours, "clusterleases", "{.status.phase} {.status.poolRef} {.status.instanceRef} " +
		"{.status.boundTime} {.status.effectiveTTL} {.status.heldUntil} {.spec.groupSize} " + admittedStatus},
	{"Cluster", clusterAPI, "clusters", ""},
	{"Machine", clusterAPI, "machines", ""},
	{"SSHCluster", infrastructure, "sshclusters", "{.spec.controlPlaneEndpoint} {.status.initialization} " + readyReason},
	{"SSHMachine", infrastructure, "sshmachines", "{.spec.providerID} {.status.hostRef} {.status.consumerUID} " +
		"{.status.run.uid} {.status.initialization} " + readyReason},
	{"HostedCluster", hyperShift, "hostedclusters", "{.spec.release}"},
	{"NodePool", hyperShift, "nodepools", "{.spec.release} {.spec.replicas}"},
	{"VirtualMachine", kubeVirt, "virtualmachines", "{.spec}"},
	{"VirtualMachineInstance", kubeVirt, "virtualmachineinstances", "{.status.phase}"},
	{"DataVolume", "cdi.kubevirt.io/v1beta1", "datavolumes", "{.spec}"},
	{"Pipeline", "tekton.dev/v1", "pipelines", ""},
	{"Task", "tekton.dev/v1", "tasks", ""},
	{"PipelineRun", "tekton.dev/v1", "pipelineruns", "{.spec.status}"},
	{"TaskRun", "tekton.dev/v1", "taskruns", ""},
	{"Pod", "v1", "pods", ""},
	{"PersistentVolumeClaim", "v1", "persistentvolumeclaims", "{.spec.volumeName}"},
	{"Secret", "v1", "secrets", "{.data}"},
	{"ConfigMap", "v1", "configmaps", "{.data.baseline}"},
	{"Service", "v1", "services", "{.spec.type} {.spec.ports} {.spec.selector}"},
	{"EndpointSlice", "discovery.k8s.io/v1", "endpointslices", "{.endpoints[*].addresses} {.ports}"},
	{"Route", "route.openshift.io/v1", "routes", "{.spec.host} {.spec.to.name}"},
	{"NetworkPolicy", "networking.k8s.io/v1", "networkpolicies", ""},
	{"ResourceQuota", "v1", "resourcequotas", ""},
	{"ServiceAccount", "v1", "serviceaccounts", ""},
	{"Role", rbac, "roles", ""},
	{"RoleBinding", rbac, "rolebindings", ""},
}

func findKind(name string) kind {
	for _, k := range kinds {
		if k.name == name {
			return k
		}
	}
	panic("kind " + name + " is not listed in kinds.go")
}

func (k kind) gvr() schema.GroupVersionResource {
	return schema.FromAPIVersionAndKind(k.apiVersion, k.name).GroupVersion().WithResource(k.resource)
}
