// Package capi tests the infrastructure provider against real Cluster API on the
// rig, with the build tag e2e. It restarts the controller, so it runs alone.
package capi
