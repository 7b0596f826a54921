package v1alpha1

// ConditionCatalogsReady is False on an instance and its lease if provisioning ended with an operator catalog that was
// not ready. It does not prevent leases.
const ConditionCatalogsReady = "CatalogsReady"

// ReasonCatalogNotReady means that OLM may resolve no Subscription.
const ReasonCatalogNotReady Reason = "CatalogNotReady"
