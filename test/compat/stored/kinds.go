package stored

import (
	"k8s.io/apimachinery/pkg/runtime/schema"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
)

// kind is a namespaced kind that an installation stores.
type kind struct {
	name, apiVersion, resource string
	// stable is a JSONPath of the fields, besides the UID, that an upgrade must not change.
	stable string
}

const (
	ours           = guestcluster.GroupName + "/v1alpha1"
	infrastructure = "infrastructure.cluster.x-k8s.io/v1alpha1"
	clusterAPI     = "cluster.x-k8s.io/v1beta2"
	rbac           = "rbac.authorization.k8s.io/v1"

	readyReason = `{.status.conditions[?(@.type=="Ready")].reason}`
)

// kinds has owners before their dependents, which the garbage collector would otherwise delete during a restore.
var kinds = []kind{
	{"HostInventory", ours, "hostinventories", "{.spec}"},
	{"Host", ours, "hosts", "{.spec} {.status.phase} " + readyReason},
	{"ClusterPool", ours, "clusterpools", "{.status.inputsHash} {.status.holdGrants} {.status.consecutiveFailures} " +
		`{.status.conditions[?(@.type=="AllInstancesCurrent")].status}`},
	{"ClusterInstance", ours, "clusterinstances", `{.metadata.annotations.guestcluster\.opdev\.io/template-hash} {.spec.claimRef} ` +
		"{.status.phase} {.status.run.uid} {.status.readyTime} {.status.apiEndpoint}"},
	{"ClusterLease", ours, "clusterleases", "{.status.phase} {.status.instanceRef} {.status.boundTime} {.status.effectiveTTL} {.status.heldUntil}"},
	{"Cluster", clusterAPI, "clusters", ""},
	{"Machine", clusterAPI, "machines", ""},
	{"SSHCluster", infrastructure, "sshclusters", "{.spec.controlPlaneEndpoint} {.status.initialization} " + readyReason},
	{"SSHMachine", infrastructure, "sshmachines", "{.spec.providerID} {.status.hostRef} {.status.run.uid} {.status.initialization} " + readyReason},
	{"HostedCluster", "hypershift.openshift.io/v1beta1", "hostedclusters", "{.spec.release}"},
	{"PipelineRun", "tekton.dev/v1", "pipelineruns", "{.spec.status}"},
	{"TaskRun", "tekton.dev/v1", "taskruns", ""},
	{"Pod", "v1", "pods", ""},
	{"Secret", "v1", "secrets", "{.data}"},
	{"ConfigMap", "v1", "configmaps", "{.data.baseline}"},
	{"Service", "v1", "services", "{.spec.type} {.spec.ports} {.spec.selector}"},
	{"EndpointSlice", "discovery.k8s.io/v1", "endpointslices", "{.endpoints[*].addresses} {.ports}"},
	{"Route", "route.openshift.io/v1", "routes", "{.spec.host} {.spec.to.name}"},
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
