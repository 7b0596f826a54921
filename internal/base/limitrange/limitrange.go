// Package limitrange fits the resources of containers to the LimitRanges of a namespace. It does no I/O.
// The rules are those of the admission plugin LimitRanger (plugin/pkg/admission/limitranger in Kubernetes).
package limitrange

import (
	"cmp"
	"fmt"
	"maps"
	"math"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
)

// Set holds the LimitRanges of one namespace. An empty Set changes nothing.
type Set []corev1.LimitRange

var fitted = []corev1.ResourceName{corev1.ResourceCPU, corev1.ResourceMemory, corev1.ResourceEphemeralStorage}

// bound is a value in millicores or bytes, and its origin. Its zero value sets no bound.
type bound struct {
	value int64
	// source completes a sentence that begins with the value.
	source string
}

// rules are the strictest values that a Set has for one resource and one type of limit.
type rules struct {
	name     corev1.ResourceName
	min, max bound
	// ratio is the largest quotient of limit and request.
	ratio                        float64
	defaultLimit, defaultRequest int64
}

func (s Set) rules(kind corev1.LimitType, name corev1.ResourceName) rules {
	r := rules{name: name}
	for _, limitRange := range s {
		for _, item := range limitRange.Spec.Limits {
			if item.Type != kind {
				continue
			}
			source := fmt.Sprintf("for each %s in LimitRange %s", kind, limitRange.Name)
			ratio := item.MaxLimitRequestRatio[name]
			r = r.and(rules{
				min: bound{valueOf(item.Min, name), source}, max: bound{valueOf(item.Max, name), source}, ratio: ratio.AsApproximateFloat64(),
				defaultLimit: valueOf(item.Default, name), defaultRequest: valueOf(item.DefaultRequest, name),
			})
		}
	}
	return r
}

// alone are the rules for the only container of a pod.
func (s Set) alone(name corev1.ResourceName) rules {
	return s.rules(corev1.LimitTypeContainer, name).and(s.rules(corev1.LimitTypePod, name))
}

// and returns the rules that satisfy both.
func (r rules) and(other rules) rules {
	if other.min.value > r.min.value {
		r.min = other.min
	}
	if least(r.max.value, other.max.value) != r.max.value {
		r.max = other.max
	}
	r.ratio = least(r.ratio, other.ratio)
	r.defaultLimit, r.defaultRequest = least(r.defaultLimit, other.defaultLimit), least(r.defaultRequest, other.defaultRequest)
	return r
}

// least is min for values whose zero means unset.
func least[T int64 | float64](a, b T) T { return min(cmp.Or(a, b), cmp.Or(b, a)) }

// bindsLimit reports whether a container without a limit would be refused or get one.
func (r rules) bindsLimit() bool { return r.max.value > 0 || r.ratio > 0 || r.defaultLimit > 0 }

func (r rules) exist() bool { return r.bindsLimit() || r.min.value > 0 || r.defaultRequest > 0 }

// leastRequest is the smallest request that the rules allow with a limit.
func (r rules) leastRequest(limit int64) int64 {
	if r.ratio == 0 {
		return r.min.value
	}
	request := int64(math.Ceil(float64(limit) / r.ratio))
	if request > 0 && float64(limit)/float64(request)*1000 > math.Round(r.ratio*1000) {
		request++ // LimitRanger's quotient is not exact
	}
	return max(r.min.value, request)
}

// holds returns an error that names the maximum if that is less than a size.
func (r rules) holds(what string, size int64) error {
	if r.max.value == 0 || size <= r.max.value {
		return nil
	}
	return fmt.Errorf("%s needs %s %s, and the maximum is %s %s", what, r.name, r.text(size), r.text(r.max.value), r.max.source)
}

func (r rules) text(value int64) string { return new(quantity(r.name, value)).String() }

// maxValue keeps sums and products from overflowing.
const maxValue = 1 << 52

func valueOf(list corev1.ResourceList, name corev1.ResourceName) int64 {
	q := list[name]
	switch {
	case q.AsApproximateFloat64() > maxValue:
		return maxValue
	case name == corev1.ResourceCPU:
		return min(q.MilliValue(), maxValue)
	}
	return q.Value()
}

func quantity(name corev1.ResourceName, value int64) resource.Quantity {
	if name == corev1.ResourceCPU {
		return *resource.NewMilliQuantity(value, resource.DecimalSI)
	}
	return *resource.NewQuantity(value, resource.BinarySI)
}

// store writes the values that are set and differ from those in r.
func store(r *corev1.ResourceRequirements, name corev1.ResourceName, request, limit int64) {
	for list, value := range map[*corev1.ResourceList]int64{&r.Requests: request, &r.Limits: limit} {
		if value == 0 || value == valueOf(*list, name) {
			continue
		}
		// The caller may use the same map for Requests and Limits, so change a copy to leave the other intact.
		changed := corev1.ResourceList{}
		maps.Copy(changed, *list)
		changed[name] = quantity(name, value)
		*list = changed
	}
}
