// Package poolselector converts a lease's poolSelector from and to the text that kubectl's --selector takes.
package poolselector

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/selection"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// The limits of the CRD.
const (
	maxRequirements = 16
	maxValues       = 32
)

var operators = map[selection.Operator]metav1.LabelSelectorOperator{
	selection.Equals: metav1.LabelSelectorOpIn, selection.DoubleEquals: metav1.LabelSelectorOpIn, selection.In: metav1.LabelSelectorOpIn,
	selection.NotEquals: metav1.LabelSelectorOpNotIn, selection.NotIn: metav1.LabelSelectorOpNotIn,
	selection.Exists: metav1.LabelSelectorOpExists, selection.DoesNotExist: metav1.LabelSelectorOpDoesNotExist,
}

// Parse reads a selector such as "tier=small,zone in (a,b)". The result has no namespace.
func Parse(text string) (*v1alpha1.PoolSelector, error) {
	requirements, err := labels.ParseToRequirements(text)
	if err != nil || len(requirements) == 0 {
		return nil, fmt.Errorf("%.200q is not a label selector: write one such as tier=small or 'tier in (small,medium),!gpu', with valid label keys and values", text)
	}
	if len(requirements) > maxRequirements {
		return nil, fmt.Errorf("has %d requirements: use at most %d", len(requirements), maxRequirements)
	}
	s := &v1alpha1.PoolSelector{}
	for _, r := range requirements {
		e := v1alpha1.NamespaceRequirement{Key: r.Key(), Operator: operators[r.Operator()]}
		for _, value := range r.Values().List() {
			e.Values = append(e.Values, v1alpha1.LabelValue(value))
		}
		_, repeated := s.MatchLabels[e.Key]
		switch {
		case e.Operator == "":
			return nil, errors.New("cannot compare with < or >: list the values, as in 'size in (2,4)'")
		case len(e.Values) > maxValues:
			return nil, fmt.Errorf("has %d values for %s: use at most %d", len(e.Values), e.Key, maxValues)
		case e.Operator != metav1.LabelSelectorOpIn || len(e.Values) != 1 || repeated:
			s.MatchExpressions = append(s.MatchExpressions, e)
		case s.MatchLabels == nil:
			s.MatchLabels = map[string]v1alpha1.LabelValue{e.Key: e.Values[0]}
		default:
			s.MatchLabels[e.Key] = e.Values[0]
		}
	}
	return s, nil
}

// Compile fails for a key or value that no label can have. The CRD does not check those.
func Compile(s *v1alpha1.PoolSelector) (labels.Selector, error) {
	standard := &metav1.LabelSelector{MatchLabels: map[string]string{}}
	for key, value := range s.MatchLabels {
		standard.MatchLabels[key] = string(value)
	}
	for _, e := range s.MatchExpressions {
		r := metav1.LabelSelectorRequirement{Key: e.Key, Operator: e.Operator}
		for _, value := range e.Values {
			r.Values = append(r.Values, string(value))
		}
		standard.MatchExpressions = append(standard.MatchExpressions, r)
	}
	return metav1.LabelSelectorAsSelector(standard)
}

// String is the selector as Parse reads it, without the namespace. The order of the requirements does not matter.
func String(s *v1alpha1.PoolSelector) string {
	compiled, err := Compile(s)
	switch {
	case err != nil:
		return "<invalid>"
	case compiled.Empty():
		return "<all>"
	}
	requirements, _ := compiled.Requirements()
	var texts []string
	for _, r := range requirements {
		texts = append(texts, r.String())
	}
	slices.Sort(texts)
	return strings.Join(texts, ",")
}

// Target is what a lease asks for, as "pool NAMESPACE/NAME" or "a pool of namespace NAMESPACE that matches SELECTOR".
func Target(l *v1alpha1.ClusterLease) string {
	if l.Spec.PoolSelector == nil {
		return "pool " + l.PoolKey()
	}
	return "a pool of namespace " + l.PoolNamespace() + " that matches " + String(l.Spec.PoolSelector)
}
