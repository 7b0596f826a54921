// Package steprole says which ClusterRoles the controller lends to an instance's
// steps, and how an administrator allows one in a namespace.
package steprole

import (
	"fmt"
	"slices"
	"strings"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

const prefix = "guestcluster-"

// Types are the cluster types that have a built-in step role.
var Types = []v1alpha1.ClusterType{v1alpha1.TypeCRC, v1alpha1.TypeHCP}

// OfType returns the built-in step role of a type, or "". An instance needs it with any Pipeline,
// because it also stands for what the type gets outside its namespace: a golden volume, or a Route.
func OfType(kind v1alpha1.ClusterType) string {
	if !slices.Contains(Types, kind) {
		return ""
	}
	return prefix + v1alpha1.PipelineName(kind, nil)
}

// Pipelines returns the provisioning Pipeline, and the deprovision Pipeline if there is one.
func Pipelines(kind v1alpha1.ClusterType, p *v1alpha1.Provisioning) []string {
	names := []string{v1alpha1.PipelineName(kind, p)}
	if p != nil && p.DeprovisionPipeline != "" {
		names = append(names, p.DeprovisionPipeline)
	}
	return names
}

// Misuse says why instances of a type may not run a Pipeline, or returns "".
func Misuse(kind v1alpha1.ClusterType, pipeline string) string {
	for _, other := range Types {
		if other != kind && pipeline == v1alpha1.PipelineName(other, nil) {
			return fmt.Sprintf("Pipeline %s and its permissions are only for type %s: use that type, or another Pipeline", pipeline, other)
		}
	}
	return ""
}

// Binder names the ClusterRole that has the verb bind on a step role, and its RoleBinding to the controller.
func Binder(role string) string {
	if builtIn(role) {
		role = strings.TrimPrefix(role, prefix)
	}
	return prefix + "bind-" + role
}

func builtIn(role string) bool {
	return slices.ContainsFunc(Types, func(kind v1alpha1.ClusterType) bool { return OfType(kind) == role })
}

// NotAllowed explains that a namespace lacks a step role, with the command that allows it.
func NotAllowed(namespace, role string) string {
	command := fmt.Sprintf("kubectl create rolebinding %[1]s -n %s --clusterrole=%[1]s --serviceaccount=%[3]s:guestcluster-controller",
		Binder(role), namespace, guestcluster.SystemNamespace)
	if !builtIn(role) {
		command += fmt.Sprintf(" and, if that ClusterRole does not exist: kubectl create clusterrole %s --verb=bind --resource=clusterroles --resource-name=%s", Binder(role), role)
	}
	return fmt.Sprintf("the steps need ClusterRole %s, which is not allowed in namespace %s; to allow it, an administrator must run: %s", role, namespace, command)
}
