// Package leasereason says what each reason of a lease's condition Bound means for the controllers and the clients.
// A new reason needs one row here.
package leasereason

import (
	"slices"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// Trait is a set of properties of a reason.
type Trait uint16

const (
	// Unqueued leases have no place in the queue of their namespace of pools.
	Unqueued Trait = 1 << iota
	// NoDemand leases make no pool create an instance and get no hosts, because neither would serve them.
	NoDemand
	// Normal waits need no person. Any other wait is reported in a Warning Event.
	Normal
	// Capacity waits end when the pool has an instance. A shortage in the budget explains them better.
	Capacity
	// NoPool leases have no pool that they can use, and wait for an hour unless they have another limit.
	NoPool
	// Hopeless waits make a run's acquire task delete its lease and fail at once.
	Hopeless
	// Fatal reasons are set on a waiting lease by the binding controller. The lease controller then ends the lease
	// with that reason, and no retry of its task would fare better.
	Fatal
	// Ending reasons can be those with which a lease ends, and are counted in the metrics.
	Ending
)

var traits = map[v1alpha1.Reason]Trait{
	// The binding controller has not seen a lease without a reason.
	"": Unqueued | NoDemand,

	v1alpha1.ReasonWaitingForCapacity:  Normal | Capacity,
	v1alpha1.ReasonWaitingForBudget:    Normal | Capacity,
	v1alpha1.ReasonAtCapacity:          Normal | Capacity,
	v1alpha1.ReasonWaitingForHosts:     Normal,
	v1alpha1.ReasonPoolPaused:          Normal,
	v1alpha1.ReasonNamespaceAtLimit:    Normal | NoDemand,
	v1alpha1.ReasonWaitingForGroup:     Normal | NoDemand | Unqueued,
	v1alpha1.ReasonPoolNotProvisioning: 0,
	v1alpha1.ReasonProvisioningFailing: 0,
	v1alpha1.ReasonInstanceBlocked:     0,

	v1alpha1.ReasonPoolNotFound:        NoPool | Hopeless,
	v1alpha1.ReasonNoMatchingPool:      NoPool | Hopeless,
	v1alpha1.ReasonNamespaceNotAllowed: NoPool | Hopeless | NoDemand | Ending,
	v1alpha1.ReasonAccessMissing:       NoPool | Unqueued | NoDemand | Ending,
	v1alpha1.ReasonRequestRefused:      Unqueued | NoDemand | Ending,

	v1alpha1.ReasonClaiming:             0,
	v1alpha1.ReasonAccessSecretConflict: Ending,
	v1alpha1.ReasonInstanceBound:        0,
	v1alpha1.ReasonHeldOnFailure:        0,

	v1alpha1.ReasonDeadlock:       Ending | Fatal | NoDemand,
	v1alpha1.ReasonGroupFailed:    Ending | Fatal | NoDemand,
	v1alpha1.ReasonAcquireTimeout: Ending,
	v1alpha1.ReasonInvalidRequest: Ending,
	v1alpha1.ReasonReleased:       Ending,
	v1alpha1.ReasonExpired:        Ending,
	v1alpha1.ReasonHolderDone:     Ending,
	v1alpha1.ReasonHolderGone:     Ending,
	v1alpha1.ReasonHolderFailed:   Ending,
	v1alpha1.ReasonHoldRefused:    Ending,
	v1alpha1.ReasonHoldExpired:    Ending,
	v1alpha1.ReasonHeartbeatLost:  Ending,
	v1alpha1.ReasonInstanceLost:   Ending,
}

// Includes reports whether a reason has the trait. A reason of a later release has none.
func (t Trait) Includes(reason v1alpha1.Reason) bool { return traits[reason]&t != 0 }

// Describes reports whether the present reason of a lease has the trait.
func (t Trait) Describes(l *v1alpha1.ClusterLease) bool { return t.Includes(l.Status.BoundReason()) }

// Reasons returns the reasons that have the trait, in alphabetical order.
func (t Trait) Reasons() (names []string) {
	for reason := range traits {
		if t.Includes(reason) {
			names = append(names, string(reason))
		}
	}
	slices.Sort(names)
	return names
}
