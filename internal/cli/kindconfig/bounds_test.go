package kindconfig

import (
	"os"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"
)

type schema struct {
	Properties                                  map[string]schema
	Items                                       *schema
	Maximum, MaxItems, MaxLength, MaxProperties int
}

// at follows a path of properties, in which "[]" selects the items of a list.
func (s schema) at(path string) schema {
	for name := range strings.SplitSeq(path, ".") {
		if name == "[]" && s.Items != nil {
			s = *s.Items
		} else {
			s = s.Properties[name]
		}
	}
	return s
}

func TestBoundsAreThoseOfTheCRD(t *testing.T) {
	var crd struct {
		Spec struct {
			Versions []struct {
				Schema struct{ OpenAPIV3Schema schema }
			}
		}
	}
	text, err := os.ReadFile("../../../config/300-clusterpools.yaml")
	if err == nil {
		err = yaml.Unmarshal(text, &crd)
	}
	if err != nil || len(crd.Spec.Versions) != 1 {
		t.Fatalf("read %d versions: %v", len(crd.Spec.Versions), err)
	}
	pod := crd.Spec.Versions[0].Schema.OpenAPIV3Schema.at("spec.template.pod")
	for path, ours := range map[string]int{
		"workers": maxWorkers, "nodes": maxNodes, "nodes.[].labels": maxLabels, "featureGates": maxGates,
		"files": maxItems, "nodes.[].files": maxItems, "nodes.[].taints": maxItems, "containerdPatches": maxItems,
		"files.[].path": maxPathSize, "kubeadmPatches": maxPatchesSize, "nodes.[].kubeadmPatches": maxPatchesSize,
		"containerdPatches.[]": maxContainerdSize,
	} {
		field := pod.at(path)
		if bound := max(field.Maximum, field.MaxItems, field.MaxLength, field.MaxProperties); bound != ours {
			t.Errorf("the CRD bounds %s by %d, and this package by %d", path, bound, ours)
		}
	}
}
