package plan

import (
	"fmt"
	"strings"
	"time"

	"opdev.io/guestcluster/internal/base/window"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

const (
	// maxChainedWindows bounds the search for the end of windows that overlap without a gap.
	maxChainedWindows = 1500
	// scheduleRecheck bounds the effect of a clock that is set while the pool waits for a window.
	scheduleRecheck = time.Hour
)

// applySchedules replaces minSize and warmSpares in the planner's copy of the spec.
// It depends only on the spec and the time, so a restart changes nothing.
func (p *poolPlanner) applySchedules() *v1alpha1.ScheduleStatus {
	if len(p.Spec.Schedules) == 0 {
		return nil
	}
	all, problem := parseSchedules(p.Spec.Schedules)
	if problem != "" {
		p.plan.Schedules = v1alpha1.Verdict{Reason: v1alpha1.ReasonInvalidSchedule, Message: "the pool uses its base minSize and warmSpares: " + problem}
		return &v1alpha1.ScheduleStatus{Current: scheduledSize(&p.Spec, len(p.Spec.Schedules))}
	}
	p.plan.Schedules = v1alpha1.Verdict{OK: true, Reason: v1alpha1.ReasonSchedulesValid}
	current := all.applying(p.now)
	status := &v1alpha1.ScheduleStatus{Current: scheduledSize(&p.Spec, current)}
	if change := all.nextChange(current, p.now); !change.IsZero() {
		status.Next, status.NextChangeTime = new(scheduledSize(&p.Spec, all.applying(change))), ptrTime(change)
		p.lookAgain(change.Sub(p.now))
	}
	p.lookAgain(scheduleRecheck)
	p.Spec.MinSize, p.Spec.WarmSpares = status.Current.MinSize, status.Current.WarmSpares
	return status
}

// scheduledSize returns the numbers of the schedule at an index, or the base values for one beyond the list.
func scheduledSize(spec *v1alpha1.ClusterPoolSpec, index int) v1alpha1.ScheduledSize {
	size := v1alpha1.ScheduledSize{MinSize: spec.MinSize, WarmSpares: spec.WarmSpares}
	if index == len(spec.Schedules) {
		return size
	}
	s := spec.Schedules[index]
	size.Name = s.Name
	if s.MinSize != nil {
		size.MinSize = *s.MinSize
	}
	if s.WarmSpares != nil {
		size.WarmSpares = *s.WarmSpares
	}
	return size
}

type schedules []window.Series

func parseSchedules(specs []v1alpha1.PoolSchedule) (all schedules, problem string) {
	var problems []string
	for _, s := range specs {
		series, err := window.Parse(s.Cron, s.Duration.Duration.Duration, s.TimeZone)
		if err != nil {
			problems = append(problems, fmt.Sprintf("schedule %s: %v", s.Name, err))
		}
		all = append(all, series)
	}
	return all, strings.Join(problems, "; ")
}

// applying returns the index of the first schedule with an open window, or the length of the list.
func (all schedules) applying(t time.Time) int {
	for n, s := range all {
		if _, open := s.OpenUntil(t); open {
			return n
		}
	}
	return len(all)
}

// nextChange is when an earlier schedule opens or the current one closes; zero if neither is in sight.
func (all schedules) nextChange(current int, now time.Time) (opens time.Time) {
	for _, s := range all[:current] {
		if start := s.NextStart(now); !start.IsZero() && (opens.IsZero() || start.Before(opens)) {
			opens = start
		}
	}
	if current == len(all) {
		return opens
	}
	for range maxChainedWindows {
		end, open := all[current].OpenUntil(now)
		switch {
		case !open:
			return now
		case !opens.IsZero() && !opens.After(end):
			return opens
		}
		now = end
	}
	return time.Time{}
}

// ScheduleText describes the effective size of a pool and its next change.
func ScheduleText(s *v1alpha1.ScheduleStatus) string {
	if s == nil {
		return ""
	}
	describe := func(size v1alpha1.ScheduledSize) string {
		source := "base values"
		if size.Name != "" {
			source = "schedule " + size.Name
		}
		return fmt.Sprintf("minSize %d, warmSpares %d (%s)", size.MinSize, size.WarmSpares, source)
	}
	if s.Next == nil || s.NextChangeTime == nil {
		return describe(s.Current)
	}
	return fmt.Sprintf("%s; from %s %s", describe(s.Current), s.NextChangeTime.UTC().Format(time.RFC3339), describe(*s.Next))
}
