package pod

import (
	"context"
	"errors"
	"maps"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/reconciler/internal/provider"
)

// prepareForDrains replaces a spare on a cordoned machine, and marks the node pods for drains and autoscalers.
// It works on the cached pods, because the watch reports one that is not cached yet.
func (p *Provider) prepareForDrains(ctx context.Context, i *v1alpha1.ClusterInstance) error {
	cached, marks := p.watcher.watch(i.Namespace), provider.EvictionMarksOf(i)
	var machines []string
	var unmarked []corev1.Pod
	for _, name := range i.NodePodNames() {
		pod, err := cached.Get(name)
		if err != nil || !metav1.IsControlledBy(pod, i) {
			continue
		}
		machines = append(machines, pod.Spec.NodeName)
		if !marks.AreOn(pod) {
			unmarked = append(unmarked, *pod)
		}
	}
	err := p.Evacuate(ctx, i, guestcluster.NodeLabel, machines...)
	if len(unmarked) == 0 {
		return err
	}
	return errors.Join(err, p.MarkPods(ctx, i, func() ([]corev1.Pod, error) { return unmarked, nil }))
}

// keepEvictionAnnotations removes all other annotations from a pod.
func keepEvictionAnnotations(pod *corev1.Pod) {
	maps.DeleteFunc(pod.Annotations, func(key, _ string) bool {
		return key != provider.SafeToEvict && key != provider.DoNotDisrupt
	})
}
