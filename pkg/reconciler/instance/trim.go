package instance

import (
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"opdev.io/guestcluster/internal/base/topology"
	"opdev.io/guestcluster/pkg/reconciler/internal/expose"
)

// trim keeps of a watched object what is read or compared: machines are large.
func trim(obj any) (any, error) {
	full, ok := obj.(*unstructured.Unstructured)
	if !ok {
		return obj, nil
	}
	kept := &unstructured.Unstructured{Object: map[string]any{}}
	for _, path := range [][]string{
		{"apiVersion"}, {"kind"},
		{"metadata", "name"}, {"metadata", "namespace"}, {"metadata", "uid"}, {"metadata", "resourceVersion"},
		{"metadata", "labels"}, {"metadata", "ownerReferences"}, {"metadata", "deletionTimestamp"},
		{"spec", "runStrategy"}, {"spec", "running"},
		{"spec", "host"}, {"spec", "to"}, {"spec", "port"}, {"spec", "tls", "termination"},
		{"metadata", "annotations", expose.AllowlistAnnotation}, {"metadata", "annotations", expose.WhitelistAnnotation},
		{"status", "phase"}, {"status", "nodeName"}, {"status", "ingress"},
	} {
		if value, found, err := unstructured.NestedFieldNoCopy(full.Object, path...); found && err == nil {
			_ = unstructured.SetNestedField(kept.Object, value, path...)
		}
	}
	keepConditions(full, kept)
	return kept, nil
}

// judged are the conditions of machines, HostedClusters and NodePools that say how
// an instance is; they have twenty more, whose changes would wake it for nothing.
var judged = func() map[string]bool {
	all := map[string]bool{}
	for _, k := range topology.AllKinds() {
		all[k.Condition] = k.Condition != ""
	}
	return all
}()

func keepConditions(full, kept *unstructured.Unstructured) {
	list, _, _ := unstructured.NestedSlice(full.Object, "status", "conditions")
	var conditions []any
	for _, item := range list {
		c, ok := item.(map[string]any)
		if kind, _ := c["type"].(string); ok && judged[kind] {
			conditions = append(conditions, map[string]any{"type": kind, "status": c["status"], "reason": c["reason"], "message": c["message"]})
		}
	}
	if len(conditions) > 0 {
		_ = unstructured.SetNestedSlice(kept.Object, conditions, "status", "conditions")
	}
}

// differs says whether two trimmed objects differ in more than their resourceVersion.
func differs(before, after any) bool {
	was, ok := before.(*unstructured.Unstructured)
	is, same := after.(*unstructured.Unstructured)
	if !ok || !same {
		return true
	}
	was, is = was.DeepCopy(), is.DeepCopy()
	was.SetResourceVersion("")
	is.SetResourceVersion("")
	return !equality.Semantic.DeepEqual(was.Object, is.Object)
}
