package hosted

import (
	"regexp"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/steps/step"
	"opdev.io/guestcluster/pkg/steps/virt"
)

// class is what a condition means for a wait.
type class int

const (
	// ignore is the class of every condition that no row matches.
	ignore class = iota
	// hint is appended to what is shown, and never ends a wait.
	hint
	// stage is normal for a while. Only one that can also be a fault has a grace.
	stage
	// fault ends the wait when it has lasted for its grace, whatever else happens.
	fault
)

// phase is what a step waits for. Its values are the topics of the step's log.
type phase string

const (
	controlPlane phase = "hosted cluster"
	nodes        phase = "nodes"
	release      phase = "release"
	guestAPI     phase = "guest API"
)

const (
	yes, no, unknown = metav1.ConditionTrue, metav1.ConditionFalse, metav1.ConditionUnknown
	// notTrue also matches a condition that is missing.
	notTrue metav1.ConditionStatus = ""

	user, infra = step.ExitUser, step.ExitInfra

	atOnce    time.Duration = 0
	unlimited               = virt.Forever
)

// row gives a state of a condition its class.
type row struct {
	Rule
	class class
	pool  bool
	// The fields below narrow the row, if they are set. The pattern is for "Reason: message", and missing is
	// a condition that must not be set yet.
	pattern string
	missing string
	phase   phase
}

func ofCluster(condition string, status metav1.ConditionStatus) row {
	return row{Rule: Rule{Condition: condition, Bad: status}}
}

func ofPool(condition string, status metav1.ConditionStatus) row {
	return row{Rule: Rule{Condition: condition, Bad: status}, pool: true}
}

func (r row) saying(pattern string) row {
	r.pattern = pattern
	return r
}

func (r row) before(condition string) row {
	r.missing = condition
	return r
}

func (r row) during(p phase) row {
	r.phase = p
	return r
}

func (r row) fails(grace time.Duration, code int, says, advice string) row {
	r.class, r.Grace, r.Code, r.Says, r.Advice = fault, grace, code, says, advice
	return r
}

func (r row) stage(says, advice string) row {
	r.class, r.Grace, r.Code, r.Says, r.Advice = stage, unlimited, infra, says, advice
	return r
}

func (r row) within(grace time.Duration) row {
	r.Grace = grace
	return r
}

func (r row) blaming(code int) row {
	r.Code = code
	return r
}

func (r row) hint(advice string) row {
	r.class, r.Advice = hint, advice
	return r
}

func (r row) ignored() row {
	r.class = ignore
	return r
}

func (r row) matches(p phase, conditions []metav1.Condition) bool {
	c := Find(conditions, r.Condition)
	switch {
	case r.phase != "" && r.phase != p:
		return false
	case r.missing != "" && Find(conditions, r.missing).Status != "":
		return false
	}
	return r.applies(c) && regexp.MustCompile(r.pattern).MatchString(c.Reason+": "+c.Message)
}
