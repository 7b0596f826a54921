package optin

import (
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"

	"opdev.io/guestcluster/internal/base/topology"
	"opdev.io/guestcluster/internal/cli/kubeapi"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
)

// PodNodesWarning is what an administrator accepts by enabling type pod in a namespace.
const PodNodesWarning = "type pod is for trusted jobs only: every lessee of such a cluster, and whoever can create pods in this namespace, is root on the management cluster's nodes"

// SharedNodePods is the warning for CI in a namespace in which type pod is enabled.
const SharedNodePods = "CI shares this namespace with node pods: whoever can run a Task here is root on the management cluster's nodes, without a lease"

// podNodeChanges returns the objects that type pod needs in a namespace.
func podNodeChanges(namespace string) []change {
	return []change{
		{kubeapi.ServiceAccounts, "ServiceAccount", namespace, guestcluster.NodeServiceAccount, keep},
		bind(namespace, topology.NodeSCCRole, namespace, guestcluster.NodeServiceAccount),
		bind(namespace, topology.PodNodesRole, guestcluster.SystemNamespace, Controller),
	}
}

// enablePodNodes labels a namespace, and records the Pod Security level that uninstall.sh restores.
func enablePodNodes(namespace *unstructured.Unstructured) {
	level := namespace.GetLabels()[topology.PodSecurityLabel]
	if level != topology.PodSecurityPrivileged {
		namespace.SetAnnotations(labels.Merge(namespace.GetAnnotations(), labels.Set{guestcluster.PodSecurityAnnotation: level}))
	}
	namespace.SetLabels(labels.Merge(namespace.GetLabels(), labels.Set{guestcluster.PodNodesLabel: "true", topology.PodSecurityLabel: topology.PodSecurityPrivileged}))
}
