package kube

import (
	"encoding/json"
	"flag"

	corev1 "k8s.io/api/core/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/step"
)

// BindTemplate declares the flag that carries a template's labels, annotations,
// vmTolerations, priorityClassName and hcp. Without a value the template stays nil.
func BindTemplate(flags *flag.FlagSet, to **v1alpha1.ClusterTemplate) {
	step.OptionalFunc(flags, "template", "the pod's annotation "+guestcluster.TemplateAnnotation, func(value string) error {
		if value == "" {
			return nil
		}
		return json.Unmarshal([]byte(value), to)
	})
}

// VMTolerations returns the tolerations of the instance's VMs.
func (o Owner) VMTolerations() []corev1.Toleration {
	if o.Template == nil {
		return nil
	}
	var tolerations []corev1.Toleration
	for _, t := range o.Template.VMTolerations {
		tolerations = append(tolerations, corev1.Toleration(t))
	}
	return tolerations
}
