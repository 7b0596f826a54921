package manifest

import (
	"encoding/json"
	"slices"
	"strings"
)

// RunsCode reports whether an object starts a program, which can then create any object, such as a namespace or a CRD.
func (o Object) RunsCode() bool {
	return slices.Contains(strings.Fields("Pod ReplicationController ReplicaSet Deployment DaemonSet StatefulSet Job CronJob APIService"), o.Kind)
}

// HasCRD reports whether one of the objects is a CRD that serves the kind and version of o.
func HasCRD(objects []Object, o Object) bool {
	type version struct {
		Name   string
		Served bool
	}
	wanted := o.GroupVersionKind()
	return slices.ContainsFunc(objects, func(candidate Object) bool {
		var crd struct {
			Spec struct {
				Names    struct{ Kind string }
				Versions []version
			}
		}
		_, group, _ := strings.Cut(candidate.Name, ".")
		return candidate.Kind == "CustomResourceDefinition" && group == wanted.Group && json.Unmarshal(candidate.JSON, &crd) == nil &&
			crd.Spec.Names.Kind == wanted.Kind && slices.Contains(crd.Spec.Versions, version{wanted.Version, true})
	})
}

// Has reports whether the objects have one of this kind and name, or every cluster soon does.
func Has(objects []Object, kind, name string) bool {
	builtIn := map[string]string{
		"Namespace":      "default kube-system kube-public kube-node-lease",
		"ServiceAccount": "default",
		"PriorityClass":  "system-cluster-critical system-node-critical",
	}
	return slices.Contains(strings.Fields(builtIn[kind]), name) ||
		slices.ContainsFunc(objects, func(o Object) bool { return o.Kind == kind && o.Name == name })
}
