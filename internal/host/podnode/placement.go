package podnode

import (
	corev1 "k8s.io/api/core/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// Place adds to a node's spec what concerns the management cluster.
func Place(spec *corev1.PodSpec, t *v1alpha1.ClusterTemplate) {
	spec.ServiceAccountName = guestcluster.NodeServiceAccount
	spec.PriorityClassName = t.PriorityClassName
	spec.Containers[0].TerminationMessagePolicy = corev1.TerminationMessageFallbackToLogsOnError
	if name := t.Pod.RuntimeClassName; name != "" {
		spec.RuntimeClassName = &name
	}
	if ref := t.PullSecretRef; ref != nil {
		spec.ImagePullSecrets = []corev1.LocalObjectReference{{Name: ref.Name}}
	}
	Schedule(spec, v1alpha1.Placement{NodeSelector: t.VMNodeSelector, Tolerations: t.VMTolerations})
}

// Schedule gives a pod the node selector and the tolerations of a placement.
func Schedule(spec *corev1.PodSpec, p v1alpha1.Placement) {
	spec.NodeSelector = map[string]string{}
	for key, value := range p.NodeSelector {
		spec.NodeSelector[key] = string(value)
	}
	for _, given := range p.Tolerations {
		spec.Tolerations = append(spec.Tolerations, corev1.Toleration(given))
	}
}
