package createnodepool

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	hyperv1 "github.com/openshift/hypershift/api/hypershift/v1beta1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/steps/virt/hosted"
)

// meta returns the NodePool's metadata. A NodePool has no fields for the labels,
// annotations, tolerations and priority of its VMs, so an annotation holds them as a JSON patch.
func (o *Options) meta() metav1.ObjectMeta {
	meta := o.Owner.Meta(o.HostedCluster)
	var patch []string
	for _, object := range []string{"", "/spec/template", "/spec/dataVolumeTemplates/0"} {
		patch = append(patch, addKeys(object+"/metadata/labels/", hosted.PodLabels(o.Owner))...)
		patch = append(patch, addKeys(object+"/metadata/annotations/", meta.Annotations)...)
	}
	if tolerations := o.Owner.VMTolerations(); len(tolerations) > 0 {
		patch = append(patch, add("/spec/template/spec/tolerations", tolerations))
	}
	t := o.Owner.Template
	if t != nil && t.PriorityClassName != "" {
		patch = append(patch, add("/spec/template/spec/priorityClassName", t.PriorityClassName),
			add("/spec/dataVolumeTemplates/0/spec/priorityClassName", t.PriorityClassName))
	}
	if len(patch) > 0 {
		metav1.SetMetaDataAnnotation(&meta, hyperv1.JSONPatchAnnotation, "["+strings.Join(patch, ",")+"]")
	}
	return meta
}

// addKeys keeps the map's other keys. HyperShift creates the map if it is missing.
func addKeys(path string, values map[string]string) (patch []string) {
	for _, key := range slices.Sorted(maps.Keys(values)) {
		patch = append(patch, add(path+strings.ReplaceAll(key, "/", "~1"), values[key]))
	}
	return patch
}

func add[T string | []corev1.Toleration](path string, value T) string {
	encoded, _ := json.Marshal(value) // both types always encode
	return fmt.Sprintf(`{"op":"add","path":%q,"value":%s}`, path, encoded)
}
