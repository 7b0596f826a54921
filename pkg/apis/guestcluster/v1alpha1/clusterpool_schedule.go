package v1alpha1

import (
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// ConditionSchedulesValid is present on a pool that has schedules. While it is False, none of them applies.
const ConditionSchedulesValid = "SchedulesValid"

// Reasons of that condition.
const (
	ReasonSchedulesValid  Reason = "SchedulesValid"
	ReasonInvalidSchedule Reason = "InvalidSchedule"
)

// PoolSchedule overrides a pool's minSize and warmSpares during a recurring window.
//
// +kubebuilder:validation:XValidation:rule="has(self.minSize) || has(self.warmSpares)",message="a schedule must set minSize, warmSpares or both"
type PoolSchedule struct {
	// Name identifies the schedule in the pool's status.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:Pattern=`^[a-z0-9]([-a-z0-9]*[a-z0-9])?$`
	Name string `json:"name"`
	// Cron is when each window opens, in the five fields of a CronJob's schedule, such as "0 8 * * mon-fri".
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=256
	Cron string `json:"cron"`
	// Duration is how long each window stays open, in elapsed time.
	Duration Duration `json:"duration"`
	// TimeZone is the IANA name of the zone in which cron is read, such as Europe/Berlin; default UTC.
	// +optional
	// +kubebuilder:validation:MaxLength=64
	TimeZone string `json:"timeZone,omitempty"`
	// MinSize replaces spec.minSize during the window; default spec.minSize.
	// +optional
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=500
	MinSize *int32 `json:"minSize,omitempty"`
	// WarmSpares replaces spec.warmSpares during the window; default spec.warmSpares.
	// +optional
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=500
	WarmSpares *int32 `json:"warmSpares,omitempty"`
}

// ScheduledSize is the size that a pool aims for during some period.
type ScheduledSize struct {
	// Name is the schedule that applies; empty for the pool's base values.
	// +optional
	// +kubebuilder:validation:MaxLength=63
	Name string `json:"name,omitempty"`
	// MinSize is the effective minSize.
	// +optional
	MinSize int32 `json:"minSize"`
	// WarmSpares is the effective warmSpares.
	// +optional
	WarmSpares int32 `json:"warmSpares"`
}

// ScheduleStatus is the effect of a pool's schedules.
type ScheduleStatus struct {
	// Current applies now.
	// +optional
	Current ScheduledSize `json:"current"`
	// Next applies from nextChangeTime.
	// +optional
	Next *ScheduledSize `json:"next,omitempty"`
	// NextChangeTime is when another schedule, or none, begins to apply; unset if no change is in sight.
	// +optional
	NextChangeTime *metav1.Time `json:"nextChangeTime,omitempty"`
}

// MarkSchedules sets the condition SchedulesValid, or removes it if the pool has no schedules.
func (p *ClusterPool) MarkSchedules(v Verdict) {
	if len(p.Spec.Schedules) == 0 {
		meta.RemoveStatusCondition(&p.Status.Conditions, ConditionSchedulesValid)
		return
	}
	p.mark(ConditionSchedulesValid, v)
}
