package v1alpha1

import (
	"fmt"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Verdict is one answer of a decision: how a condition stands and why.
type Verdict struct {
	// OK is the condition's status.
	OK bool
	// Reason and Message say why.
	Reason  Reason
	Message string
}

func (v Verdict) status() metav1.ConditionStatus {
	if v.OK {
		return metav1.ConditionTrue
	}
	return metav1.ConditionFalse
}

// MarkCapacity sets condition CapacityAvailable.
func (p *ClusterPool) MarkCapacity(v Verdict) { p.mark(ConditionCapacityAvailable, v) }

// MarkAllowed sets condition ProvisioningAllowed.
func (p *ClusterPool) MarkAllowed(v Verdict) { p.mark(ConditionProvisioningAllowed, v) }

// MarkHealthy sets condition ProvisioningHealthy.
func (p *ClusterPool) MarkHealthy(v Verdict) { p.mark(ConditionProvisioningHealthy, v) }

// MarkCurrent sets condition AllInstancesCurrent.
func (p *ClusterPool) MarkCurrent(v Verdict) { p.mark(ConditionAllInstancesCurrent, v) }

// MarkReady derives condition Ready: the first of ProvisioningAllowed and
// ProvisioningHealthy that is False gives its reason; a paused pool says so, and
// one whose last instance failed. A budget that is too small makes it False, and an invalid schedule gives its reason.
func (p *ClusterPool) MarkReady() {
	p.Status.ObservedGeneration = p.Generation
	for _, kind := range []string{ConditionProvisioningAllowed, ConditionProvisioningHealthy} {
		if c := meta.FindStatusCondition(p.Status.Conditions, kind); c != nil && c.Status == metav1.ConditionFalse {
			p.mark(ConditionReady, Verdict{Reason: Reason(c.Reason), Message: c.Message})
			return
		}
	}
	if c := meta.FindStatusCondition(p.Status.Conditions, ConditionCapacityAvailable); c != nil && c.Reason == string(ReasonBudgetTooSmall) {
		p.mark(ConditionReady, Verdict{Reason: ReasonBudgetTooSmall, Message: c.Message})
		return
	}
	v := Verdict{OK: true, Reason: ReasonPoolReady}
	schedules := meta.FindStatusCondition(p.Status.Conditions, ConditionSchedulesValid)
	switch last := p.Status.LastFailure; {
	case p.Spec.Paused:
		v = Verdict{OK: true, Reason: ReasonPaused, Message: "spec.paused is true: no instance is created or scaled down"}
	case schedules != nil && schedules.Status == metav1.ConditionFalse:
		v = Verdict{OK: true, Reason: ReasonInvalidSchedule, Message: schedules.Message}
	case p.Status.ConsecutiveFailures > 0 && last != nil:
		v = Verdict{OK: true, Reason: ReasonRetrying, Message: fmt.Sprintf("instance %s failed and will be retried: %s: %s", last.Instance, last.Reason, last.Message)}
	}
	p.mark(ConditionReady, v)
}

// MarkDeleting says what the pool's deletion waits for.
func (p *ClusterPool) MarkDeleting(reason Reason, message string) {
	p.Status.ObservedGeneration = p.Generation
	p.mark(ConditionReady, Verdict{Reason: reason, Message: message})
}

func (p *ClusterPool) mark(kind string, v Verdict) {
	setCondition(&p.Status.Conditions, p.Generation, kind, v.status(), v.Reason, v.Message)
}
