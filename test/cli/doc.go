// Package cli tests the kubectl plugin's binary against a real API server and the
// controllers, with the shipped lessee roles. Tekton and the guests are simulated.
package cli
