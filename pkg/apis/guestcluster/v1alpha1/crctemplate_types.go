package v1alpha1

// CRCTemplate holds the settings of an OpenShift Local guest.
type CRCTemplate struct {
	// Catalogs is None to disable the default operator catalogs; default Guest, where provisioning waits for them.
	// Management is not allowed.
	// +optional
	// +kubebuilder:validation:XValidation:rule="self != 'Management'",message="must be Guest or None"
	Catalogs Catalogs `json:"catalogs,omitempty"`
}
