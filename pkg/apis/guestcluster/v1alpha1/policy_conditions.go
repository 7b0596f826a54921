package v1alpha1

// ConditionAPIRestricted is present on a pool whose clusters accept credentials that are public.
// It is False while any address can reach their API, and does not affect Ready.
const ConditionAPIRestricted = "APIRestricted"

const (
	// ReasonAccessLimited is the reason of APIRestricted=True.
	ReasonAccessLimited Reason = "AccessLimited"
	// ReasonPublicCredentialsExposed is the reason of APIRestricted=False.
	ReasonPublicCredentialsExposed Reason = "PublicCredentialsExposed"
	// ReasonLimitRangeExceeded is for a pool or an instance whose nodes or VMs a LimitRange of its namespace does not allow.
	ReasonLimitRangeExceeded Reason = "LimitRangeExceeded"
)
