package plan

import (
	"slices"

	"opdev.io/guestcluster/internal/base/leasegroup"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// GroupState is what keeps a member of a group from being bound although it has claimed an instance.
// It is zero if nothing does.
type GroupState struct {
	// Awaited is a member that has not claimed an instance.
	Awaited *v1alpha1.ClusterLease
	// Loss says why the group can no longer be complete.
	Loss string
}

// StateOfGroup takes all members of one group, including those that have ended.
// A reservation can still be lost, so a member counts as served only once hasClaim is true for it.
func StateOfGroup(members []*v1alpha1.ClusterLease, hasClaim func(*v1alpha1.ClusterLease) bool) GroupState {
	groups := incompleteGroups(members)
	if len(groups) == 0 {
		return GroupState{}
	}

	state := GroupState{Loss: groups[0].loss()}
	for _, l := range slices.Concat(groups[0].waiting, groups[0].bound) {
		if l.Status.BoundTime == nil && !hasClaim(l) {
			state.Awaited = l
			break
		}
	}
	return state
}

// IsUnboundMember reports whether a member of a group has reserved an instance, and has not been bound to it yet.
func IsUnboundMember(l *v1alpha1.ClusterLease) bool {
	unbound := l.Status.InstanceRef != nil && l.Status.BoundTime == nil
	return leasegroup.IsMember(l) && goesOn(l) && unbound
}
