package kubeadm

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
)

// ControlPlaneTaint is kubeadm's default for a control plane.
var ControlPlaneTaint = corev1.Taint{Key: "node-role.kubernetes.io/control-plane", Effect: corev1.TaintEffectNoSchedule}

// NodeSettings are those of one node of a cluster with one control plane.
type NodeSettings struct {
	Worker bool
	// Labels are set through the API, because a kubelet may not set all of them.
	Labels map[string]string
	// Taints are added to those of the patches.
	Taints []corev1.Taint
	// Patches follow the template's. As in kind, their flags and certSANs are merged with the earlier ones.
	Patches string

	// joinPatches are all that apply to a worker.
	joinPatches [][]byte
}

// SetNode gives a node its settings, the control plane first. An error starts with the name of the field.
func (c *Cluster) SetNode(name string, s NodeSettings) error {
	patched, allowed := c, []string{initKind, clusterKind, kubeletKind, proxyKind}
	if s.Worker {
		patched, allowed = c.clone(), []string{joinKind}
	}
	if err := patched.addPatches(s.Patches, allowed); err != nil {
		return fmt.Errorf("kubeadmPatches: %w", err)
	}
	if s.Worker {
		s.joinPatches = patched.patches[joinKind]
	}
	if _, set := lastFlag(patched.kubeletOf(s.Worker).NodeRegistration.KubeletExtraArgs, "register-with-taints"); set && len(s.Taints) > 0 {
		return errors.New("taints: a patch sets the kubelet's flag register-with-taints, which would replace them; list all taints in one place")
	}
	if c.nodes == nil {
		c.nodes = map[string]NodeSettings{}
	}
	c.nodes[name] = s
	return nil
}

func (c *Cluster) clone() *Cluster {
	own := *c
	own.patches, own.flags = map[string][][]byte{}, maps.Clone(c.flags)
	for kind, patches := range c.patches {
		own.patches[kind] = slices.Clone(patches)
	}
	return &own
}

// For returns the cluster with the patches of one node.
func (c *Cluster) For(name string) *Cluster {
	if !c.nodes[name].Worker {
		return c
	}
	own := c.clone()
	own.patches[joinKind] = c.nodes[name].joinPatches
	return own
}

// Labels returns those of a node's settings.
func (c *Cluster) Labels(name string) map[string]string { return c.nodes[name].Labels }

// Taints returns those with which a node registers, in a cluster whose control plane runs pods unless TaintControlPlane is set.
func (c *Cluster) Taints(name string, worker bool) ([]corev1.Taint, error) {
	if worker {
		return c.For(name).taints(name, document{kind: joinKind})
	}
	return c.taints(name, document{kind: initKind, defaults: controlPlaneDefaults(!c.TaintControlPlane)})
}

func (c *Cluster) taints(name string, d document) ([]corev1.Taint, error) {
	var patched struct {
		NodeRegistration struct{ Taints []corev1.Taint }
	}
	merged, err := c.merge(d)
	if err == nil {
		err = json.Unmarshal(merged, &patched)
	}
	taints, own := patched.NodeRegistration.Taints, c.nodes[name].Taints
	if taints == nil && d.kind == initKind {
		taints = []corev1.Taint{ControlPlaneTaint}
	}
	replaced := func(t corev1.Taint) bool {
		return slices.ContainsFunc(own, func(o corev1.Taint) bool { return o.MatchTaint(&t) })
	}
	return append(slices.DeleteFunc(taints, replaced), own...), err
}

// requireTaints adds the taints of a node's settings to its document.
func (c *Cluster) requireTaints(name string, d *document) error {
	if len(c.nodes[name].Taints) == 0 {
		return nil
	}
	taints, err := c.taints(name, *d)
	if err != nil {
		return err
	}
	list, err := json.Marshal(taints)
	if err != nil {
		return err
	}
	return json.Unmarshal(list, &d.required.NodeRegistration.Taints)
}
