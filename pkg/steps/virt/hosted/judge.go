package hosted

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	hyperv1 "github.com/openshift/hypershift/api/hypershift/v1beta1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/base/printable"
	"opdev.io/guestcluster/pkg/steps/virt"
)

const (
	// Flap is the grace of conditions that are known to come and go.
	Flap = time.Minute
	// Pull is the grace where a registry may be away for a moment.
	Pull = 2 * time.Minute
)

const (
	// maxText lets a state with its advice fit into the result that says why a step failed.
	maxText = 570
	// minMessage is what HyperShift's own message keeps in any case.
	minMessage = 160
)

// Rule is what it means that a condition is not as it should be.
type Rule struct {
	// Condition is its type.
	Condition string
	// Bad is the status that the rule is about; empty is all but True.
	Bad metav1.ConditionStatus
	// Says completes a sentence about the object, Advice says what to do.
	Says, Advice string
	// Grace is how long it is tolerated, Code the exit code when it lasts.
	Grace time.Duration
	Code  int
}

// State is where something stands that is waited for.
type State struct {
	// Said is a few words for people, without what changes all the time.
	Said string
	virt.Trouble
}

// Judge returns the state by the first rule that applies. The subject is an
// object's kind and name.
func Judge(subject string, conditions []metav1.Condition, rules []Rule) State {
	for _, rule := range rules {
		c := Find(conditions, rule.Condition)
		if rule.applies(c) {
			return rule.state(subject, c)
		}
	}
	return State{}
}

// Warn appends the conditions that do not stop HyperShift. They neither end a
// wait nor hide its cause, so only Condition, Bad and Advice of the rules count.
func (s State) Warn(conditions []metav1.Condition, rules []Rule) State {
	for _, rule := range rules {
		if c := Find(conditions, rule.Condition); c.Reason != "" && c.Type != s.Kind && rule.applies(c) {
			s.Text += fmt.Sprintf("; also %s is %s: %s: %s (%s)", c.Type, cmp.Or(c.Status, metav1.ConditionUnknown), c.Reason, virt.Brief(c.Message), rule.Advice)
		}
	}
	return s
}

func (r *Rule) applies(c metav1.Condition) bool {
	return c.Status == r.Bad || (r.Bad == "" && c.Status != metav1.ConditionTrue)
}

func (r *Rule) state(subject string, c metav1.Condition) State {
	if c.Status == "" && c.Reason == "" {
		c.Message = "HyperShift has not reported this condition yet: check that its operator is running"
	}
	c.Status = cmp.Or(c.Status, metav1.ConditionUnknown)
	said := fmt.Sprintf("%s: %s is %s", r.Says, c.Type, c.Status)
	if c.Reason != "" {
		said += ": " + c.Reason
	}
	c.Message = sortComponents(c.Message)
	room := max(maxText-len(subject+said+r.Advice), minMessage)
	text := fmt.Sprintf("%s %s: %s; %s", subject, said, cmp.Or(printable.Brief(c.Message, room), "no message"), r.Advice)
	return State{Said: said, Trouble: virt.Trouble{Kind: c.Type, Text: text, Grace: r.Grace, Code: r.Code}}
}

// sortComponents sorts the names that HyperShift lists in a changing order, so that the log does not repeat them.
func sortComponents(message string) string {
	const intro = "components to be available: "
	before, list, found := strings.Cut(message, intro)
	if !found {
		return message
	}
	names := strings.Split(list, ", ")
	slices.Sort(names)
	return before + intro + strings.Join(names, ", ")
}

// Leaving is the state of an object that must be gone before it is made anew.
func Leaving(kind string, object metav1.Object) State {
	text := fmt.Sprintf("%s %s/%s is being deleted; waiting for its finalizers: %s", kind, object.GetNamespace(), object.GetName(), strings.Join(object.GetFinalizers(), ", "))
	return State{Said: "is being deleted", Trouble: virt.Trouble{Kind: "leaving", Text: text, Grace: virt.Forever}}
}

// Find returns the condition of a type, without status if there is none.
func Find(conditions []metav1.Condition, kind string) metav1.Condition {
	for _, c := range conditions {
		if c.Type == kind {
			return c
		}
	}
	return metav1.Condition{Type: kind}
}

// OfPool are the conditions of a NodePool, which has a type of its own for them.
func OfPool(pool *hyperv1.NodePool) []metav1.Condition {
	var all []metav1.Condition
	for _, c := range pool.Status.Conditions {
		all = append(all, metav1.Condition{Type: c.Type, Status: metav1.ConditionStatus(c.Status), Reason: c.Reason, Message: c.Message})
	}
	return all
}
