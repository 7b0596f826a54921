package createnodepool

import (
	"testing"

	jsonpatch "github.com/evanphx/json-patch/v5"
	hyperv1 "github.com/openshift/hypershift/api/hypershift/v1beta1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// The VM's shape and the patch options are those of openshift/hypershift, release-4.20,
// hypershift-operator/controllers/nodepool/kubevirt/kubevirt.go: MachineTemplateSpec, applyJsonPatch.
func TestTemplateReachesTheVMs(t *testing.T) {
	const vm = `{"metadata": {"labels": {"own": "x"}}, "spec": {
		"dataVolumeTemplates": [{"metadata": {"labels": {"own": "x"}}}],
		"template": {"metadata": {"labels": {"own": "x"}, "annotations": {"own": "x"}}, "spec": {}}}}`
	const labels = `"labels": {"own": "x", "example.com/team": "qe", "empty": ""}`
	const want = `{"metadata": {` + labels + `, "annotations": {"note": "a \"b\""}}, "spec": {
		"dataVolumeTemplates": [{"metadata": {` + labels + `, "annotations": {"note": "a \"b\""}}, "spec": {"priorityClassName": "ci"}}],
		"template": {"metadata": {` + labels + `, "annotations": {"own": "x", "note": "a \"b\""}},
			"spec": {"priorityClassName": "ci", "tolerations": [{"key": "virt", "operator": "Exists"}]}}}}`
	o := options()
	o.Owner.Template = &v1alpha1.ClusterTemplate{
		Labels:            map[string]v1alpha1.LabelValue{"example.com/team": "qe", "empty": "", "app": "etcd"},
		Annotations:       map[string]v1alpha1.AnnotationValue{"note": `a "b"`},
		VMTolerations:     []v1alpha1.Toleration{{Key: "virt", Operator: "Exists"}},
		PriorityClassName: "ci",
	}
	patch, err := jsonpatch.DecodePatch([]byte(o.Build().Annotations[hyperv1.JSONPatchAnnotation]))
	if err != nil {
		t.Fatal(err)
	}
	how := jsonpatch.NewApplyOptions()
	how.EnsurePathExistsOnAdd = true
	if got, err := patch.ApplyWithOptions([]byte(vm), how); err != nil || !jsonpatch.Equal(got, []byte(want)) {
		t.Errorf("got %s, %v", got, err)
	}
}
