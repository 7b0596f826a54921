package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// SetupPipeline prepares a new cluster for its lease, for example by installing an operator.
type SetupPipeline struct {
	// Pipeline names a Pipeline in the pool's namespace.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=63
	Pipeline string `json:"pipeline"`
	// Params are passed to the Pipeline.
	// +optional
	// +kubebuilder:validation:MaxProperties=32
	Params map[string]ParamValue `json:"params,omitempty"`
	// Timeout of the setup, over all attempts; default 30m.
	// +optional
	Timeout *Duration `json:"timeout,omitempty"`
}

// DeprovisionStatus is the progress of a deprovision Pipeline.
type DeprovisionStatus struct {
	// Pipeline is the name of the Pipeline. It is recorded before the first provisioning run is created.
	// +optional
	// +kubebuilder:validation:MaxLength=63
	Pipeline string `json:"pipeline,omitempty"`
	// Run is the current or last run.
	// +optional
	Run *RunStatus `json:"run,omitempty"`
	// LastFailure reports why the last attempt failed.
	// +optional
	LastFailure *FailureStatus `json:"lastFailure,omitempty"`
	// NextAttemptTime is when the next attempt starts.
	// +optional
	NextAttemptTime *metav1.Time `json:"nextAttemptTime,omitempty"`
	// CompletionTime is when a run succeeded.
	// +optional
	CompletionTime *metav1.Time `json:"completionTime,omitempty"`
}
