package main

import (
	"testing"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestTemplateAppliesToThePod(t *testing.T) {
	b, _, _ := newBooter(t)
	b.template = &v1alpha1.ClusterTemplate{
		Labels: map[string]v1alpha1.LabelValue{"team": "ci"}, Annotations: map[string]v1alpha1.AnnotationValue{"owner": "me"},
		VMTolerations: []v1alpha1.Toleration{{Key: "hypervisor"}}, PriorityClassName: "ci",
	}
	pod := newPod(&b.options)
	if pod.Labels["team"] != "ci" || pod.Annotations["owner"] != "me" {
		t.Errorf("labels %v, annotations %v", pod.Labels, pod.Annotations)
	}
	if pod.Spec.PriorityClassName != "ci" {
		t.Errorf("priority class %q", pod.Spec.PriorityClassName)
	}
	if got := pod.Spec.Tolerations; len(got) != 1 || got[0].Key != "hypervisor" {
		t.Errorf("tolerations %v", got)
	}
}
