// Package upgrade tests an upgrade from the last release on the rig (build tag e2e).
package upgrade
