package v1alpha1

// Reasons for changes to a cluster, or to the management cluster around it.
const (
	// ReasonGuestDegraded means that a part of a spare that was healthy when it became Ready no longer is.
	ReasonGuestDegraded Reason = "GuestDegraded"
	// ReasonMachineCordoned means that a spare is replaced because its node of the management cluster is cordoned.
	ReasonMachineCordoned Reason = "MachineCordoned"
	// ReasonNotProtected means that the pods of a leased cluster lack the label and annotations that delay evictions.
	ReasonNotProtected Reason = "NotProtected"
	// ReasonChildModified means that admission or another controller undoes the repair of an object.
	ReasonChildModified Reason = "ChildModified"
)
