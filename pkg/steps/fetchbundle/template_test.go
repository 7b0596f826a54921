package fetchbundle

import (
	"testing"

	corev1 "k8s.io/api/core/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestTemplateAppliesToTheBootKey(t *testing.T) {
	b, key := newBench(t), &corev1.Secret{}
	b.step.Template = &v1alpha1.ClusterTemplate{
		Labels: map[string]v1alpha1.LabelValue{"team": "ci"}, Annotations: map[string]v1alpha1.AnnotationValue{"owner": "me"},
	}
	b.run(0)
	b.api.Get(keyPath, key)
	if key.Labels["team"] != "ci" || key.Annotations["owner"] != "me" {
		t.Errorf("labels %v, annotations %v", key.Labels, key.Annotations)
	}
}
