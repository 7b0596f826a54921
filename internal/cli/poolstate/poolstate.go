// Package poolstate finds what status, describe and check all report about a pool and its queue.
package poolstate

import (
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/duration"

	"opdev.io/guestcluster/internal/base/printable"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
)

// OpenToAll says that a pool has an empty selector, and is "" for other pools.
func OpenToAll(pool *v1alpha1.ClusterPool) string {
	s := pool.Spec.AllowedNamespaces
	if s == nil || len(s.MatchLabels)+len(s.MatchExpressions) > 0 {
		return ""
	}
	return "spec.allowedNamespaces is empty, so the pool is open to every namespace"
}

// Problem returns the reason and message of the condition Ready, or "" if the pool is ready or only paused.
// The condition stays True while a failed instance is retried, so its status does not tell.
func Problem(pool *v1alpha1.ClusterPool) string {
	ready := meta.FindStatusCondition(pool.Status.Conditions, v1alpha1.ConditionReady)
	if ready == nil {
		return ""
	}
	reason := v1alpha1.Reason(ready.Reason)
	if reason == v1alpha1.ReasonPoolReady || reason == v1alpha1.ReasonPaused {
		return ""
	}
	return printable.Line(ready.Reason + ": " + ready.Message)
}

// PositionAge returns a text such as "12m ago" for a queue position that may be outdated, and "" for a recent one.
func PositionAge(recorded *metav1.Time, now time.Time) string {
	if recorded == nil || now.Sub(recorded.Time) <= plan.QueueInterval {
		return ""
	}
	return duration.HumanDuration(now.Sub(recorded.Time)) + " ago"
}
