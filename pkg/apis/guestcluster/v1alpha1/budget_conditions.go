package v1alpha1

// Reasons that concern the budget which ResourceQuotas set for a namespace's instances.
const (
	// ReasonWaitingForBudget is on an instance that does not fit, on its pool, and on the leases that wait for it.
	ReasonWaitingForBudget Reason = "WaitingForBudget"
	// ReasonBudgetReserved is on an instance that counts against the budget and is about to start.
	ReasonBudgetReserved Reason = "BudgetReserved"
	// ReasonBudgetTooSmall is on a pool of which one instance needs more than the whole budget.
	ReasonBudgetTooSmall Reason = "BudgetTooSmall"
)
