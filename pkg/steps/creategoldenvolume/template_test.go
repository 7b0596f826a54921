package creategoldenvolume

import (
	"testing"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestTemplateAppliesToTheVolume(t *testing.T) {
	b := newBench(t)
	b.step.Template = &v1alpha1.ClusterTemplate{
		Labels: map[string]v1alpha1.LabelValue{"team": "ci"}, Annotations: map[string]v1alpha1.AnnotationValue{"owner": "me"},
	}
	claim := b.run(0)
	if claim.Labels["team"] != "ci" || claim.Annotations["owner"] != "me" {
		t.Errorf("labels %v, annotations %v", claim.Labels, claim.Annotations)
	}
}
