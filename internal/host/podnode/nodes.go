package podnode

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/validate/content"
	"k8s.io/utils/ptr"

	"opdev.io/guestcluster/internal/host/kubeadm"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

var (
	gateName = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9]*$`)

	// conditionTaints are removed from a healthy Node.
	conditionTaints = []string{
		corev1.TaintNodeNotReady, corev1.TaintNodeUnreachable, corev1.TaintNodeUnschedulable, corev1.TaintNodeMemoryPressure,
		corev1.TaintNodeDiskPressure, corev1.TaintNodePIDPressure, corev1.TaintNodeNetworkUnavailable,
	}
	effects = []corev1.TaintEffect{corev1.TaintEffectNoSchedule, corev1.TaintEffectPreferNoSchedule, corev1.TaintEffectNoExecute}
)

// names returns those of all nodes, the control plane first.
func names(t *v1alpha1.PodTemplate) (all []string) {
	for node := range int(t.Workers) + 1 {
		all = append(all, Name(node))
	}
	return all
}

// setNodes gives a cluster the template's feature gates and the settings of its nodes.
func setNodes(c *kubeadm.Cluster, t *v1alpha1.PodTemplate) error {
	for _, gate := range slices.Sorted(maps.Keys(ptr.Deref(t.FeatureGates, nil))) {
		if !gateName.MatchString(gate) {
			return fmt.Errorf("featureGates: %.80q is not the name of a feature gate; write one such as ContextualLogging", gate)
		}
	}
	if t.TaintControlPlane && t.Workers == 0 {
		return errors.New("taintControlPlane leaves no node for pods; remove it, or set workers")
	}
	c.FeatureGates, c.TaintControlPlane = ptr.Deref(t.FeatureGates, nil), t.TaintControlPlane
	if len(ptr.Deref(t.Nodes, nil)) == 0 {
		return nil
	}
	all, listed := names(t), map[string]v1alpha1.PodNode{}
	for _, n := range *t.Nodes {
		if !slices.Contains(all, n.Name) {
			return fmt.Errorf("nodes[%s] does not exist, because workers is %d; raise workers, or remove the entry", n.Name, t.Workers)
		}
		if _, twice := listed[n.Name]; twice {
			return fmt.Errorf("nodes[%s] is listed twice; merge the entries", n.Name)
		}
		listed[n.Name] = n
	}
	for _, name := range all {
		if n, found := listed[name]; found {
			if err := setNode(c, n); err != nil {
				return fmt.Errorf("nodes[%s].%w", name, err)
			}
		}
	}
	return checkSchedulable(c, t)
}

func setNode(c *kubeadm.Cluster, n v1alpha1.PodNode) error {
	s := kubeadm.NodeSettings{Worker: n.Name != Name(0), Labels: map[string]string{}, Patches: n.KubeadmPatches}
	for _, key := range slices.Sorted(maps.Keys(n.Labels)) {
		s.Labels[key] = string(n.Labels[key])
		if problem := labelProblem(key, s.Labels[key]); problem != "" {
			return fmt.Errorf("labels: %.80q: %s", key, problem)
		}
	}
	for _, given := range n.Taints {
		taint := corev1.Taint{Key: given.Key, Value: given.Value, Effect: given.Effect}
		if problem := taintProblem(taint, s.Taints); problem != "" {
			return fmt.Errorf("taints: %.80q: %s", taint.Key, problem)
		}
		s.Taints = append(s.Taints, taint)
	}
	return c.SetNode(n.Name, s)
}

func syntaxProblem(key, value string) string {
	if problems := append(content.IsLabelKey(key), content.IsLabelValue(value)...); len(problems) > 0 {
		return problems[0]
	}
	return ""
}

func labelProblem(key, value string) string {
	otherSystem := key == corev1.LabelOSStable && value != "linux"
	if otherSystem || key == corev1.LabelArchStable || key == corev1.LabelHostname {
		return "the kubelet sets this label; remove it"
	}
	return syntaxProblem(key, value)
}

func taintProblem(taint corev1.Taint, earlier []corev1.Taint) string {
	switch {
	case !slices.Contains(effects, taint.Effect):
		return fmt.Sprintf("set its effect to one of %v", effects)
	case slices.Contains(conditionTaints, taint.Key):
		return "Kubernetes sets and removes this taint by the Node's state; use another key"
	case slices.ContainsFunc(earlier, func(other corev1.Taint) bool { return other.MatchTaint(&taint) }):
		return "it is listed twice with the effect " + string(taint.Effect)
	}
	return syntaxProblem(taint.Key, taint.Value)
}

// checkSchedulable requires a node for CoreDNS and the volume provisioner.
func checkSchedulable(c *kubeadm.Cluster, t *v1alpha1.PodTemplate) error {
	repels := func(taint corev1.Taint) bool {
		onlyDNSIsNeeded := taint.Key == "CriticalAddonsOnly" && t.Storage == v1alpha1.StorageNone
		return !onlyDNSIsNeeded && taint.Effect != corev1.TaintEffectPreferNoSchedule && taint != kubeadm.ControlPlaneTaint
	}
	for node, name := range names(t) {
		taints, err := c.Taints(name, node > 0)
		if err != nil {
			return fmt.Errorf("kubeadmPatches: nodeRegistration.taints: %w", err)
		}
		if !slices.ContainsFunc(taints, repels) {
			return nil
		}
	}
	return fmt.Errorf("nodes: the taints leave no node for CoreDNS and the volume provisioner, which tolerate only %s; remove the other taints of one node", kubeadm.ControlPlaneTaint.ToString())
}
