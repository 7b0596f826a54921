package hypershift

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/test/rig/standins/objects"
)

// finding is the state of one condition: True when there is no problem.
type finding struct {
	kind    string
	problem string
	// reason belongs to the problem, good is the message without one.
	reason, good string
}

func (f finding) condition(generation int64) objects.Condition {
	c := objects.Condition{Type: f.kind, ObservedGeneration: generation}
	c.Status, c.Reason, c.Message = metav1.ConditionTrue, "AsExpected", f.good
	if f.problem != "" {
		c.Status, c.Reason, c.Message = metav1.ConditionFalse, f.reason, f.problem
	}
	return c
}

// rise sets conditions that turn True in this order: each waits until those
// before it are recorded as True. One that was True before does not wait.
// The order is not a rule of HyperShift: it lets a step observe each intermediate state.
func rise(recorded []objects.Condition, findings []finding, generation int64, now metav1.Time) []objects.Condition {
	conditions, reached := slices.Clone(recorded), true
	for _, f := range findings {
		c := f.condition(generation)
		was := objects.Is(recorded, f.kind, metav1.ConditionTrue)
		if c.Status == metav1.ConditionTrue && !was && !reached {
			c.Status, c.Reason, c.Message = metav1.ConditionUnknown, "StatusUnknown", "Not known yet"
		}
		reached = reached && was
		conditions = objects.Set(conditions, c, now)
	}
	return conditions
}
