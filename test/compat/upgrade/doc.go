// Package upgrade tests an upgrade from the newest release on the rig (build tag e2e).
package upgrade
