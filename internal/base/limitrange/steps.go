package limitrange

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
)

// FitSteps fits the containers of one pod whose size is only a preference. It raises requests to the minimums and
// ratios, lowers limits to the maximums, and writes the defaults out where they could contradict a value that is set.
func (s Set) FitSteps(containers ...*corev1.ResourceRequirements) {
	for _, name := range fitted {
		each, pod := s.rules(corev1.LimitTypeContainer, name), s.rules(corev1.LimitTypePod, name)
		if len(containers) > 0 && (each.exist() || !pod.admitsSums(containers)) {
			fitSteps(containers, each, pod)
		}
	}
}

// admitsSums applies the rules for a pod. LimitRanger adds up the values that are set, so one limit is enough.
func (r rules) admitsSums(containers []*corev1.ResourceRequirements) bool {
	var requests, limits int64
	for _, c := range containers {
		limit := valueOf(c.Limits, r.name)
		requests, limits = requests+cmp.Or(valueOf(c.Requests, r.name), limit), limits+limit
	}
	if limits == 0 {
		return !r.bindsLimit() && requests >= r.min.value
	}
	aboveMinimum := limits >= r.min.value && requests >= r.leastRequest(limits)
	return aboveMinimum && r.holds("a pod", max(requests, limits)) == nil
}

func fitSteps(containers []*corev1.ResourceRequirements, each, pod rules) {
	name, count := each.name, int64(len(containers))
	each.min.value = max(each.min.value, (pod.min.value+count-1)/count)
	each.ratio = least(each.ratio, pod.ratio)

	requests, limits, total := make([]int64, count), make([]int64, count), int64(0)
	for n, c := range containers {
		// Tekton divides the default request among the steps.
		request, limit := valueOf(c.Requests, name), valueOf(c.Limits, name)
		requests[n] = cmp.Or(request, least(each.defaultRequest/count, limit))
		if limit == 0 && (each.bindsLimit() || pod.bindsLimit()) {
			limit = max(cmp.Or(each.defaultLimit, pod.max.value/count, int64(float64(requests[n])*each.ratio)), requests[n])
		}
		if limit > 0 && valueOf(c.Limits, name) == 0 {
			requests[n] = max(requests[n], 1) // without a request, it would reserve the limit that it never asked for
		}
		if limit > 0 {
			limits[n] = least(max(limit, each.min.value), each.max.value)
		}
		total += limits[n]
	}
	for n, c := range containers {
		limit := limits[n]
		if pod.max.value > 0 && total > pod.max.value {
			limit = min(limit, pod.max.value/count)
		}
		request := max(requests[n], each.leastRequest(limit))
		if limit > 0 {
			request = min(cmp.Or(request, limit), limit)
		}
		store(c, name, request, limit)
	}
}

// Changes names each value that the only container of a pod sets and that is refused, with a value that is admitted.
func (s Set) Changes(container corev1.ResourceRequirements) (changes []string) {
	fit := *container.DeepCopy()
	s.FitSteps(&fit)
	compare := func(field string, set, admitted resource.Quantity) {
		if !set.Equal(admitted) {
			changes = append(changes, fmt.Sprintf("%s is %s and must be %s", field, &set, &admitted))
		}
	}
	for _, name := range slices.Sorted(maps.Keys(container.Limits)) {
		compare("requests."+string(name), container.Requests[name], fit.Requests[name])
		compare("limits."+string(name), container.Limits[name], fit.Limits[name])
	}
	return changes
}
