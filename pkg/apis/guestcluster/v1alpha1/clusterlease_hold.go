package v1alpha1

import (
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Reasons of a lease's Bound condition for holds and heartbeats.
const (
	ReasonHeldOnFailure Reason = "HeldOnFailure"
	ReasonHoldRefused   Reason = "HoldRefused"
	ReasonHoldExpired   Reason = "HoldExpired"
	ReasonHolderFailed  Reason = "HolderFailed"
	ReasonHeartbeatLost Reason = "HeartbeatLost"
)

// Held reports whether the lease is keeping its cluster after its holder's failure.
func (l *ClusterLease) Held() bool {
	return l.Status.Phase == LeaseBound && l.Status.HeldUntil != nil
}

// MarkHeld starts or changes the hold of a Bound lease. The hold replaces the ttl.
// limit names the pool's setting that shortened it, if any.
func (l *ClusterLease) MarkHeld(since, until metav1.Time, limit string) {
	l.Status.HeldTime, l.Status.HeldUntil, l.Status.ExpiresAt = &since, &until, &until
	text := "the holder failed; the cluster is held until " + until.UTC().Format(time.RFC3339)
	if cause := l.Status.ExtensionRefusal(); cause != "" {
		text += " (the hold cannot be extended: " + cause + ")"
	} else if limit != "" {
		text += fmt.Sprintf(" (holdOnFailure %s is capped by the pool's %s)", l.Spec.HoldOnFailure.Duration.Duration, limit)
	}
	text += fmt.Sprintf("; kubeconfig in Secret %s; to release it: kubectl delete clusterlease -n %s %s", l.AccessSecretName(), l.Namespace, l.Name)
	l.setBound(metav1.ConditionTrue, ReasonHeldOnFailure, text)
}
