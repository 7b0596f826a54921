package topology

// CatalogWarningKey in an instance's kubeconfig Secret says which operator catalogs were not ready. It is no credential.
const CatalogWarningKey = "catalogWarning"
