package manifest

import (
	"encoding/json"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/runtime/schema"
)

// RunsCode reports whether an object starts a program, which can then create any object, such as a namespace or a CRD.
func (o Object) RunsCode() bool {
	return slices.Contains(strings.Fields("Pod ReplicationController ReplicaSet Deployment DaemonSet StatefulSet Job CronJob APIService"), o.Kind)
}

// ServedKinds returns the kinds and versions that the CRDs among the objects serve.
func ServedKinds(objects []Object) map[schema.GroupVersionKind]bool {
	served := map[schema.GroupVersionKind]bool{}
	for _, o := range objects {
		var crd struct {
			Spec struct {
				Names    struct{ Kind string }
				Versions []struct {
					Name   string
					Served bool
				}
			}
		}
		if o.Kind != "CustomResourceDefinition" || json.Unmarshal(o.JSON, &crd) != nil {
			continue
		}
		_, group, _ := strings.Cut(o.Name, ".")
		for _, version := range crd.Spec.Versions {
			if version.Served {
				served[schema.GroupVersionKind{Group: group, Version: version.Name, Kind: crd.Spec.Names.Kind}] = true
			}
		}
	}
	return served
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
