// Package capispecs runs Cluster API's own e2e specs on test hosts. The module in the folder suite has the specs.
// The test needs root, micromamba, a rig with Guestcluster installed, and the build tag e2e.
package capispecs
