package hosted

import (
	"fmt"
	"slices"

	hyperv1 "github.com/openshift/hypershift/api/hypershift/v1beta1"
	"k8s.io/utils/ptr"

	"opdev.io/guestcluster/pkg/steps/virt"
)

// finding is a condition that a row of the table matches.
type finding struct {
	State
	// condition is the object's kind and name, and the condition's type.
	condition string
	// also describes the condition as an addition to another one.
	also string
}

// assessment has the findings of each class, in the order of the table.
type assessment struct{ faults, stages, hints []finding }

// assess applies the table. The pool is nil in the phases that do not read it.
func assess(p phase, cluster *hyperv1.HostedCluster, pool *hyperv1.NodePool) assessment {
	var a assessment
	clusterName := "HostedCluster " + cluster.Namespace + "/" + cluster.Name
	poolName := "NodePool " + cluster.Namespace + "/" + cluster.Name
	switch {
	case p == controlPlane && len(cluster.Status.Conditions) == 0:
		a.stages = append(a.stages, finding{State: NoStatus(clusterName)})
	case p == nodes && len(pool.Status.Conditions) == 0:
		a.stages = append(a.stages, finding{State: NoStatus(poolName)})
	}
	matched := map[string]bool{}
	for _, r := range table(cluster) {
		subject, conditions := clusterName, cluster.Status.Conditions
		if r.pool && pool == nil {
			continue
		}
		if r.pool {
			subject, conditions = poolName, OfPool(pool)
		}
		condition := subject + " " + r.Condition
		if matched[condition] || !r.matches(p, conditions) {
			continue
		}
		matched[condition] = true
		rules := []Rule{r.Rule}
		f := finding{State: Judge(subject, conditions, rules), condition: condition, also: State{}.Warn(conditions, rules).Text}
		switch r.class {
		case fault:
			a.faults = append(a.faults, f)
		case stage:
			a.stages = append(a.stages, f)
		case hint:
			a.hints = append(a.hints, f)
		}
	}
	if p == nodes && len(a.stages) == 0 {
		// AllNodesHealthy is true while a machine has no node yet.
		said := fmt.Sprintf("has %d of %d nodes", pool.Status.Replicas, ptr.Deref(pool.Spec.Replicas, 0))
		text := fmt.Sprintf("%s %s; see VirtualMachines in namespace %s-%s", poolName, said, pool.Namespace, pool.Name)
		a.stages = []finding{{State: State{Said: said, Trouble: virt.Trouble{Text: text, Grace: unlimited, Code: infra}}}}
	}
	return a
}

// shown is the first fault or stage, followed by the other faults and the hints. It is empty if there is neither.
func (a assessment) shown() State {
	causes := slices.Concat(a.faults, a.stages)
	if len(causes) == 0 {
		return State{}
	}
	s := causes[0].State
	s.Text = a.withHints(causes[0])
	return s
}

// withHints is the text of a finding, followed by the other faults and the hints.
func (a assessment) withHints(cause finding) string {
	text := cause.Text
	for _, other := range slices.Concat(a.faults, a.hints) {
		if other.condition != cause.condition {
			text += other.also
		}
	}
	return text
}
