// Package clients uses a lease of each type with the Kubernetes clients for Python, Java and Node.js.
// The test needs root, micromamba, a rig with Guestcluster installed, and the build tag e2e.
package clients
