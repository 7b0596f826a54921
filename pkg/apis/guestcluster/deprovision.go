package guestcluster

// SkipDeprovisionAnnotation on an instance abandons its deprovisioning. The value must be
// the instance's UID, so that a late command cannot affect the next instance in the slot.
const SkipDeprovisionAnnotation = GroupName + "/skip-deprovision"
