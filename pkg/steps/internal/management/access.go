package management

import (
	"fmt"
	"regexp"

	"opdev.io/guestcluster/pkg/steps/kube"
)

// The ClusterRoles for a run in the management cluster.
const (
	LesseeRole     = "guestcluster-lessee"
	KubeconfigRole = "guestcluster-lessee-kubeconfig"
)

// refusedAccount is how the API server names the ServiceAccount that lacks a permission.
var refusedAccount = regexp.MustCompile(`system:serviceaccount:([^:"]+):([^:"]+)`)

// Classify is kube.Classify for a request to the management cluster that needs a role.
// The cluster is nil if the run is in the management cluster, in namespace.
func Classify(remote *Cluster, namespace, role, doing string, err error) error {
	switch {
	case err == nil:
		return nil
	case remote != nil:
		return remote.classify(doing, err)
	}
	accountNamespace, account := namespace, "default"
	match := refusedAccount.FindStringSubmatch(err.Error())
	if match != nil {
		accountNamespace, account = match[1], match[2]
	}
	// A prepared namespace already has a RoleBinding with the role's name.
	return kube.Classify(doing, err, fmt.Sprintf("an administrator can run: "+
		"kubectl create rolebinding %[1]s.%[4]s -n %[2]s --clusterrole=%[1]s --serviceaccount=%[3]s:%[4]s; "+
		"or use a ServiceAccount that has this role (taskRunTemplate.serviceAccountName); "+
		"if the pools are in another cluster, pass the param management-secret instead",
		role, namespace, accountNamespace, account))
}
